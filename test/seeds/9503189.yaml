# Seed 9503189
# nodes: pve1 (3 packages), pve2 (3 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1, vm 101 on pve1, vm 200 on pve2 local, vm 201 on pve2
# quorum: {"twoNode":true}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"200":"leave","all":"restart","tag:odd":"shutdown"},"patch":{}},"upgrade":"security","upgrade_also":["pve-*","proxmox-*"],"on_repository_change":"continue","machines":{"backup":{"kind":"pbs","vmid":100,"name":"guest100"},"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"}},"hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"]}
# swarm: apt lock, failing postinst, flapping, guest appears, guest deleted, qdevice, every 45 s; 0.2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 9503189
name: prod
quorum:
  two-node: true
nodes:
  pve1:
    pve: 8
    memory: 128GiB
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
  pve2:
    pve: 8
    memory: 128GiB
    osds: []
    pending:
      - name: libc6
        to: 2.36-9+deb12u13
        origin: Debian-Security:12/oldstable-security
        bytes: 2700000
      - name: libpve-common-perl
        to: 8.3.8
        bytes: 180000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
    new-kernel: 6.8.12-18-pve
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
    kind: qemu
    name: guest100
    on: pve1
    memory: 3097159493
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      product: pbs
      pending: []
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 1620000ms
          for: 660000ms
        - task: backup
          of: tank:vm/105
          after: 2100000ms
          for: 720000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 18855537082
    on-boot: true
    status: running
    shutdown-time: 360000ms
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 22408456821
    on-boot: true
    status: running
    storage: local
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 5192690613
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
        after: 5340000ms
        for: 1200000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 4260000ms
        for: 300000ms
    hangs-once-upgraded: true
  192.0.2.6:
    name: media
    pending: []
    services:
      - nginx.service
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 2
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "200": leave
      all: restart
      tag:odd: shutdown
    patch: {}
  upgrade: security
  upgrade_also:
    - pve-*
    - proxmox-*
  on_repository_change: continue
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 100
      name: guest100
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 0
    media:
      kind: linux
      host: 192.0.2.6
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
chance:
  kinds:
    - apt lock
    - failing postinst
    - flapping
    - guest appears
    - guest deleted
    - qdevice
  every: 45000ms
  calls-fail: 0.002
expect:
  run: finished
