# Seed 9000581
# nodes: pve1 (8 packages, a kernel), pve2 (nothing pending), pve3 (7 packages, a kernel), pve4 (8 packages, a kernel), pve5 (8 packages, a kernel), pve6 (nothing pending); proxroll on pve4
# guests: vm 100 on pve1 HA, vm 101 on pve1 stopped, ct 102 on pve1, vm 200 on pve2 HA, ct 300 on pve3, vm 301 on pve3, vm 400 on pve4, vm 500 on pve5, ct 600 on pve6, ct 601 on pve6, vm 602 on pve6
# quorum: {}
# config: {"drain":"auto","reboot":"never","return_guests":true,"limits":{"moves_at_once":2,"replica_age_minutes":30},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"300":"shutdown","400":"shutdown","600":"shutdown","601":"shutdown","602":"shutdown","all":"migrate"}},"kernel_errors":"warn","on_repository_change":"continue","repair_dpkg":"always","clean_up":"autoremove","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"}},"attempts":{"refresh":1,"fetch":1,"guest":2,"upgrade":2,"reboot":2,"other":2},"windows":["sun 05:00-05:32","sun 06:15-07:12","daily 08:00-03:00"],"time_zone":"Europe/Berlin"}
# started by the timer, without an approval
# swarm: apt lock, archives locked, backup, boots without guests, flapping, link, every 45 s; 0 % of the calls fail; away for 3 h after a snapshot; after a step: long backup, client work, guest started, guest repository moves; after a warning: client work; after a pause: timer, repository moves, guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 9000581
name: prod
nodes:
  pve1:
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
    unused:
      - libunused1
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    unused:
      - libunused1
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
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
    new-kernel: 6.17.4-2-pve
    unused:
      - libunused1
  pve4:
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
    unused:
      - libunused1
  pve5:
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
    unused:
      - libunused1
  pve6:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    unused:
      - libunused1
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 4954525733
    on-boot: true
    status: running
    ha: {}
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 3050857911
    on-boot: true
    status: stopped
    storage: tank
    disk: 8GiB
    replicas:
      pve4:
        age: 3180000ms
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 6723132762
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve2:
        age: 4920000ms
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 7324941770
    on-boot: true
    status: running
    ha: {}
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 7523282834
    on-boot: true
    status: running
    storage: filer
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 3462386618
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve5:
        age: 2640000ms
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 15714514373
    on-boot: true
    status: running
    storage: filer
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 6213579093
    on-boot: true
    status: running
  "600":
    kind: lxc
    name: guest600
    on: pve6
    memory: 3597709050
    on-boot: true
    status: running
    storage: filer
  "601":
    kind: lxc
    name: guest601
    on: pve6
    memory: 4355286394
    on-boot: true
    status: running
    storage: filer
  "602":
    kind: qemu
    name: guest602
    on: pve6
    memory: 7514826391
    on-boot: true
    status: running
    storage: filer
storages:
  tank:
    type: zfspool
    content: images,rootdir
  filer:
    type: nfs
    server: 192.0.2.5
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
        after: 720000ms
        for: 540000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 60000ms
        for: 1020000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 4860000ms
        for: 240000ms
    hangs-once-upgraded: true
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
    services:
      - nginx.service
trigger: timer
config:
  drain: auto
  reboot: never
  return_guests: true
  limits:
    moves_at_once: 2
    replica_age_minutes: 30
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "300": shutdown
      "400": shutdown
      "600": shutdown
      "601": shutdown
      "602": shutdown
      all: migrate
  kernel_errors: warn
  on_repository_change: continue
  repair_dpkg: always
  clean_up: autoremove
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
  attempts:
    refresh: 1
    fetch: 1
    guest: 2
    upgrade: 2
    reboot: 2
    other: 2
  windows:
    - sun 05:00-05:32
    - sun 06:15-07:12
    - daily 08:00-03:00
  time_zone: Europe/Berlin
chance:
  kinds:
    - apt lock
    - archives locked
    - backup
    - boots without guests
    - flapping
    - link
  every: 45000ms
  calls-fail: 0
  absence: 10800000ms
  after:
    step:
      - long backup
      - client work
      - guest started
      - guest repository moves
    warning:
      - client work
    pause:
      - timer
      - repository moves
      - guest repository moves
  timer: true
  starts-over: true
expect:
  run: finished
