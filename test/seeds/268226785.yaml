# Seed 268226785
# nodes: pve1 (8 packages, a kernel), pve2 (7 packages, a kernel), pve3 (10 packages, a kernel); proxroll on pve3
# guests: vm 100 on pve1, vm 101 on pve1 stopped, ct 200 on pve2, vm 201 on pve2, vm 300 on pve3, ct 301 on pve3, ct 302 on pve3
# quorum: {}
# config: {"drain":"auto","reboot":"always","return_guests":true,"limits":{"moves_at_once":2,"moves_per_target":4,"memory_reserve_percent":20,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":60},"guests":{"policy":{"100":"shutdown","201":"shutdown","300":"shutdown","301":"shutdown","302":"shutdown","all":"migrate","tag:odd":"shutdown"},"patch":{}},"nodes":{"pve3":{"patch":false}},"machines":{"backup":{"kind":"pbs","vmid":100,"name":"guest100"},"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"}},"windows":["sun 04:00-05:00","sun 05:30-23:59"],"time_zone":"UTC","hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"]}
# swarm: boots without a link, failing postinst, guest refuses, no fast restart, person, power cycle, every 45 s; 0 % of the calls fail; away for 168 h after a snapshot
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 268226785
name: prod
nodes:
  pve1:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
      - name: pve-container
        to: 6.0.18
        bytes: 170000
      - name: pve-ha-manager
        to: 5.0.8
        bytes: 90000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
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
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
      - name: pve-container
        to: 6.0.18
        bytes: 170000
      - name: pve-ha-manager
        to: 5.0.8
        bytes: 90000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    reboot-required:
      - libc6
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 8308311202
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: proxmox-backup-server
          from: 4.0.20-1
          to: 4.1.0-1
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 900000ms
          for: 900000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 7340882093
    on-boot: true
    status: stopped
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 10949349104
    on-boot: true
    status: running
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    storage: nas
    tags:
      - odd
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 6985695621
    on-boot: true
    status: running
    storage: nas
    shutdown-time: 480000ms
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 3330558419
    on-boot: true
    status: running
    storage: nas
  "302":
    kind: lxc
    name: guest302
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    storage: nas
storages:
  nas:
    type: nfs
    served-by: 100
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
        after: 4860000ms
        for: 60000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 1980000ms
        for: 60000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 2640000ms
        for: 180000ms
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
    services:
      - nginx.service
config:
  drain: auto
  reboot: always
  return_guests: true
  limits:
    moves_at_once: 2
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
    run: 60
  guests:
    policy:
      "100": shutdown
      "201": shutdown
      "300": shutdown
      "301": shutdown
      "302": shutdown
      all: migrate
      tag:odd: shutdown
    patch: {}
  nodes:
    pve3:
      patch: false
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 100
      name: guest100
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
  windows:
    - sun 04:00-05:00
    - sun 05:30-23:59
  time_zone: UTC
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
chance:
  kinds:
    - boots without a link
    - failing postinst
    - guest refuses
    - no fast restart
    - person
    - power cycle
  every: 45000ms
  calls-fail: 0
  absence: 604800000ms
expect:
  run: finished
