# Seed 9420500
# nodes: pve1 (8 packages, a kernel), pve2 (5 packages, a kernel), pve3 (9 packages, a kernel), pve4 (6 packages), pve5 (nothing pending); proxroll on pve1
# guests: vm 100 on pve1 HA, vm 101 on pve1 local, vm 200 on pve2 HA, vm 201 on pve2 HA, vm 202 on pve2 HA, vm 300 on pve3, vm 301 on pve3 HA, vm 302 on pve3 HA, vm 500 on pve5 HA, vm 501 on pve5
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"101":"leave","all":"restart","tag:odd":"shutdown"},"patch":{}},"repair_dpkg":"always","clean_up":"autoremove","machines":{"backup":{"kind":"pbs","vmid":101,"name":"guest101"},"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"both","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3"}}}}
# swarm: guest appears, guest refuses, hang, link, login, next boot, qdevice, every 45 s; 2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 9420500
name: prod
nodes:
  pve1:
    pve: 9
    memory: 32GiB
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
      - name: pve-container
        to: 6.0.18
        bytes: 170000
      - name: pve-ha-manager
        to: 5.0.8
        bytes: 90000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    second-address: 10.99.1.1
  pve2:
    pve: 9
    memory: 32GiB
    osds: []
    pending:
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
      - name: pve-container
        to: 6.0.18
        bytes: 170000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    second-address: 10.99.1.2
  pve3:
    pve: 9
    memory: 32GiB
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
    unused:
      - libunused1
    second-address: 10.99.1.3
  pve4:
    pve: 9
    memory: 32GiB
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
    unused:
      - libunused1
    second-address: 10.99.1.4
  pve5:
    pve: 9
    memory: 32GiB
    osds: []
    pending: []
    unused:
      - libunused1
    second-address: 10.99.1.5
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
    shutdown-time: 240000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1883427858
    on-boot: true
    status: running
    storage: local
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
          after: 3600000ms
          for: 720000ms
        - task: backup
          of: tank:vm/105
          after: 3600000ms
          for: 360000ms
        - task: backup
          of: tank:vm/105
          after: 3780000ms
          for: 240000ms
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 1535244718
    on-boot: true
    status: running
    ha: {}
    tags:
      - odd
    shutdown-time: 420000ms
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 1149918280
    on-boot: true
    status: running
    ha: {}
    tags:
      - odd
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    shutdown-time: 420000ms
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 2380939688
    on-boot: true
    status: running
    ha: {}
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 2029840045
    on-boot: true
    status: running
    ha: {}
    shutdown-time: 360000ms
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
    tags:
      - odd
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 4677252301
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
        after: 2880000ms
        for: 720000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 900000ms
        for: 840000ms
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - nginx.service
      - unbound.service
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: A
        boot-time: 300000ms
        loses-orders: 1
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: B
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 240000ms
        never-returns: true
      74:ac:b9:00:00:03:
        type: usw
        name: net2
        model: A
        uplink: 74:ac:b9:00:00:01
        boot-time: 240000ms
      74:ac:b9:00:00:04:
        type: usw
        name: net3
        model: A
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 180000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:04
        - 74:ac:b9:00:00:04
      pve2:
        - 74:ac:b9:00:00:01
        - 74:ac:b9:00:00:01
      pve3:
        - 74:ac:b9:00:00:01
        - "-"
      pve4:
        - 74:ac:b9:00:00:04
        - 74:ac:b9:00:00:02
      pve5:
        - 74:ac:b9:00:00:04
        - 74:ac:b9:00:00:01
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "101": leave
      all: restart
      tag:odd: shutdown
    patch: {}
  repair_dpkg: always
  clean_up: autoremove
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
    network:
      kind: unifi
      host: 192.0.2.1
      key:
        env: KEY
      action: both
      devices:
        74:ac:b9:00:00:01: device0
        74:ac:b9:00:00:02: device1
        74:ac:b9:00:00:03: device2
        74:ac:b9:00:00:04: device3
chance:
  kinds:
    - guest appears
    - guest refuses
    - hang
    - link
    - login
    - next boot
    - qdevice
  every: 45000ms
  calls-fail: 0.02
expect:
  run: finished
