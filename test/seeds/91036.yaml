# Seed 91036
# nodes: pve1 (6 packages, a kernel, OSDs 0 1), pve2 (7 packages, a kernel, OSDs 2 3), pve3 (5 packages, a kernel, OSDs 4 5), pve4 (8 packages, OSDs 6 7), pve5 (6 packages, a kernel, OSDs 8 9), pve6 (7 packages, a kernel, OSDs 10 11); proxroll on pve5; Ceph: {"monitors":["pve4","pve5","pve6"],"managers":["pve1","pve3"],"mds":["pve4","pve1"],"outdated":["pve1","osd.2"],"crushNames":{"pve1":"oldname"}}
# guests: vm 100 on pve1 HA, vm 101 on pve1 HA, vm 102 on pve1, vm 200 on pve2, vm 201 on pve2 stopped, vm 300 on pve3, vm 301 on pve3, ct 500 on pve5, vm 501 on pve5, vm 600 on pve6, vm 601 on pve6, vm 602 on pve6 HA
# quorum: {}
# config: {"drain":"always","reboot":"never","return_guests":false,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"102":"shutdown","600":"shutdown","all":"migrate","guest200":"shutdown","guest300":"shutdown","guest301":"shutdown","guest500":"shutdown","guest601":"shutdown"},"patch":{"pool:prod":true,"pool:lab":{"snapshot":true},"tag:red":true,"tag:patch":true,"tag:frozen":"never"}},"reboot_by":"quick","clean_up":"autoremove","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"},"backup":{"kind":"pbs","vmid":102,"name":"guest102","snapshot":true},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"both","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1"},"ssh":{"user":"admin"}}},"windows":["sat 22:00-05:33","sun 06:15-06:47","daily 08:00-03:00"],"time_zone":"Europe/Berlin","alertmanager":{"server":"http://192.0.2.9:9093","wait_for":["DiskFailing"]},"nodes":{"pve1":{"receive_guests":false}},"backups":{"newest":"3d"}}
# targets: node:pve6
# swarm: apt lock, boots without storage, kernel error, next boot, every 120 s; 0 % of the calls fail; away for 1 h after a snapshot; snapshots fail; restarts do damage; after a step: client work, alert, guest started, guest repository moves, version rejected, maintenance ended
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve5
seed: 91036
name: prod
ceph:
  monitors:
    - pve4
    - pve5
    - pve6
  managers:
    - pve1
    - pve3
  mds:
    - pve4
    - pve1
  outdated:
    - pve1
    - osd.2
  crush-names:
    pve1: oldname
max-workers: 1
alertmanager: 192.0.2.9:9093
routes:
  - through: 501
    to: 198.51.100.5
nodes:
  pve1:
    pve: 9
    memory: 32GiB
    osds:
      - 0
      - 1
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
    new-kernel: 6.17.4-2-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
  pve2:
    pve: 9
    memory: 32GiB
    osds:
      - 2
      - 3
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    unused:
      - libunused1
  pve3:
    pve: 9
    memory: 32GiB
    osds:
      - 4
      - 5
    pending:
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    unused:
      - libunused1
  pve4:
    pve: 9
    memory: 32GiB
    osds:
      - 6
      - 7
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
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    unused:
      - libunused1
  pve5:
    pve: 9
    memory: 32GiB
    osds:
      - 8
      - 9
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
    new-kernel: 6.17.4-2-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
  pve6:
    pve: 9
    memory: 32GiB
    osds:
      - 10
      - 11
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
    new-kernel: 6.17.4-2-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface nic0 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports nic0
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 3312415847
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
      loses-services:
        - nginx.service
    tags:
      - frozen
    shutdown-time: 300000ms
    pool: lab
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 2885504646
    on-boot: true
    status: running
    ha: {}
    shutdown-time: 420000ms
    tags: []
    pool: prod
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 1956804236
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
        - name: proxmox-kernel-6.17.4-1-pve-signed
          to: 6.17.4-1
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: type=read-only,message=disk is away
      work:
        - task: backup
          of: tank:vm/105
          after: 720000ms
          for: 240000ms
    storage: filer
    tags: []
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 5310543674
    on-boot: true
    status: running
    shutdown-time: 480000ms
    storage: filer
    tags: []
    pool: prod
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 3814056165
    on-boot: true
    status: stopped
    tags:
      - red
    pool: prod
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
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
      loses-services:
        - nginx.service
    tags:
      - patch
    storage: filer
    pool: prod
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
    tags:
      - frozen
    storage: filer
  "500":
    kind: lxc
    name: guest500
    on: pve5
    memory: 4693332172
    on-boot: true
    status: running
    storage: filer
    tags:
      - red
    pool: prod
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 5634507969
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
    tags:
      - patch
      - blue
    shutdown-time: 480000ms
  "600":
    kind: qemu
    name: guest600
    on: pve6
    memory: 3366958710
    on-boot: true
    status: running
    storage: filer
    shutdown-time: 360000ms
    tags:
      - blue
  "601":
    kind: qemu
    name: guest601
    on: pve6
    memory: 3222965347
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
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
    tags:
      - frozen
      - red
    storage: filer
    pool: lab
  "602":
    kind: qemu
    name: guest602
    on: pve6
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
        - unbound.service
    tags:
      - frozen
    shutdown-time: 480000ms
    pool: lab
storages:
  nightly:
    type: pbs
    server: 10.98.0.102
  filer:
    type: nfs
    server: 192.0.2.5
  remote:
    type: nfs
    server: 198.51.100.5
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending:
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
        after: 600000ms
        for: 1200000ms
    failing:
      - openmediavault
  192.0.2.6:
    name: media
    pending:
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - nginx.service
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: ugw
        name: net0
        model: A
        newer: 7.2.120.16300
        boot-time: 240000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 120000ms
        loses-answers: 1
    cables:
      pve1:
        - 74:ac:b9:00:00:01
      pve2:
        - 74:ac:b9:00:00:02
      pve3:
        - 74:ac:b9:00:00:01
      pve4:
        - 74:ac:b9:00:00:01
      pve5:
        - 74:ac:b9:00:00:02
      pve6:
        - 74:ac:b9:00:00:02
targets:
  - node:pve6
config:
  drain: always
  reboot: never
  return_guests: false
  limits:
    moves_at_once: 4
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "102": shutdown
      "600": shutdown
      all: migrate
      guest200: shutdown
      guest300: shutdown
      guest301: shutdown
      guest500: shutdown
      guest601: shutdown
    patch:
      pool:prod: true
      pool:lab:
        snapshot: true
      tag:red: true
      tag:patch: true
      tag:frozen: never
  reboot_by: quick
  clean_up: autoremove
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 0
    media:
      kind: linux
      host: 192.0.2.6
    backup:
      kind: pbs
      vmid: 102
      name: guest102
      snapshot: true
    network:
      kind: unifi
      host: 192.0.2.1
      key:
        env: KEY
      action: both
      devices:
        74:ac:b9:00:00:01: device0
        74:ac:b9:00:00:02: device1
      ssh:
        user: admin
  windows:
    - sat 22:00-05:33
    - sun 06:15-06:47
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  alertmanager:
    server: http://192.0.2.9:9093
    wait_for:
      - DiskFailing
  nodes:
    pve1:
      receive_guests: false
  backups:
    newest: 3d
chance:
  kinds:
    - apt lock
    - boots without storage
    - kernel error
    - next boot
  every: 120000ms
  calls-fail: 0
  snapshots-fail: true
  restarts-damage: true
  absence: 3600000ms
  after:
    step:
      - client work
      - alert
      - guest started
      - guest repository moves
      - version rejected
      - maintenance ended
    warning: []
    pause: []
  timer: true
  starts-over: true
expect:
  run: finished
