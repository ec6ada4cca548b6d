# Seed 9650329
# nodes: pve1 (3 packages, a kernel), pve2 (2 packages), pve3 (nothing pending), pve4 (nothing pending), pve5 (2 packages), pve6 (nothing pending); proxroll on pve3
# guests: ct 100 on pve1, vm 101 on pve1, ct 102 on pve1, ct 200 on pve2 local, vm 201 on pve2, vm 202 on pve2, vm 300 on pve3, ct 301 on pve3, vm 302 on pve3, vm 400 on pve4, vm 401 on pve4 local, ct 500 on pve5, vm 600 on pve6
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"moves_per_target":4,"memory_reserve_percent":20,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"200":"shutdown","401":"shutdown","all":"shutdown"},"patch":{}},"upgrade":"security","machines":{"backup":{"kind":"pbs","vmid":101,"name":"guest101"},"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"}}}
# swarm: apt lock, boots without storage, clock, kill, lists locked, every 45 s; 2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 9650329
name: prod
nodes:
  pve1:
    pve: 8
    memory: 32GiB
    osds: []
    pending:
      - name: libc6
        to: 2.36-9+deb12u13
        origin: Debian-Security:12/oldstable-security
        bytes: 2700000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
  pve2:
    pve: 8
    memory: 32GiB
    osds: []
    pending:
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface nic0 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports nic0
  pve3:
    pve: 8
    memory: 32GiB
    osds: []
    pending: []
    reboot-required:
      - libc6
  pve4:
    pve: 8
    memory: 32GiB
    osds: []
    pending: []
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
  pve5:
    pve: 8
    memory: 32GiB
    osds: []
    pending:
      - name: libc6
        to: 2.36-9+deb12u13
        origin: Debian-Security:12/oldstable-security
        bytes: 2700000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
    kernels:
      - 6.8.12-14-pve
  pve6:
    pve: 8
    memory: 32GiB
    osds: []
    pending: []
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface eno1 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports eno1

        auto vmbr1
        iface vmbr1 inet manual
        	bridge-ports none
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 2156414772
    on-boot: true
    status: running
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1436083476
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: proxmox-kernel-6.17.4-1-pve-signed
          to: 6.17.4-1
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 840000ms
          for: 180000ms
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 1752410050
    on-boot: true
    status: running
    storage: local
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 3655833995
    on-boot: true
    status: running
    shutdown-time: 420000ms
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 3096918457
    on-boot: true
    status: running
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1929961072
    on-boot: true
    status: running
    shutdown-time: 360000ms
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 3688613768
    on-boot: true
    status: running
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 2661139618
    on-boot: true
    status: running
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 1249904580
    on-boot: true
    status: running
    storage: local
    shutdown-time: 360000ms
  "500":
    kind: lxc
    name: guest500
    on: pve5
    memory: 3928597146
    on-boot: true
    status: running
    shutdown-time: 300000ms
  "600":
    kind: qemu
    name: guest600
    on: pve6
    memory: 3080939109
    on-boot: true
    status: running
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending:
      - name: openmediavault
        from: 8.5.6-1
        to: 8.5.7-1
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 4080000ms
        for: 420000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 3780000ms
        for: 900000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 5220000ms
        for: 480000ms
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - nginx.service
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    moves_per_target: 4
    memory_reserve_percent: 20
    failed_nodes: 2
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "200": shutdown
      "401": shutdown
      all: shutdown
    patch: {}
  upgrade: security
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 101
      name: guest101
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
chance:
  kinds:
    - apt lock
    - boots without storage
    - clock
    - kill
    - lists locked
  every: 45000ms
  calls-fail: 0.02
expect:
  run: finished
