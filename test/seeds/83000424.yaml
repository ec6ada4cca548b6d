# Seed 83000424
# nodes: pve1 (2 packages, a kernel), pve2 (2 packages), pve3 (nothing pending), pve4 (3 packages, a kernel), pve5 (4 packages, a kernel), pve6 (1 packages); proxroll on pve4
# guests: vm 100 on pve1 local, ct 101 on pve1 HA, ct 200 on pve2, vm 201 on pve2, ct 202 on pve2, vm 300 on pve3, vm 400 on pve4, ct 500 on pve5, vm 600 on pve6, vm 601 on pve6
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":4,"moves_per_target":2,"memory_reserve_percent":5,"failed_nodes":0},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","200":"shutdown","202":"shutdown","500":"shutdown","all":"migrate"},"patch":{},"canaries":{"300":"guest300"}},"kernel_errors":"pause","repair_dpkg":"never","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6","checks":["tcp://:80"]},"backup":{"kind":"pbs","vmid":101,"name":"guest101"}},"attempts":{"refresh":1,"fetch":3,"guest":1,"upgrade":4,"reboot":2,"other":2},"windows":["sat 22:00-04:34","sun 05:15-06:04","daily 07:00-02:00"],"time_zone":"UTC"}
# started by an operator with the plan that was shown
# swarm: backup, link, person, service, every 1800 s; 0 % of the calls fail; after a step: client work; after a warning: cancel, client work; after a pause: repository moves
intent: The report must give no downtime for a canary whose restart was refused
world: empty
own-node: pve4
seed: 83000424
name: prod
nodes:
  pve1:
    pve: 8
    memory: 128GiB
    osds: []
    pending:
      - name: libpve-common-perl
        to: 8.3.8
        bytes: 180000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
    new-kernel: 6.8.12-18-pve
    redundant-storage:
      - multipath
    resync-time: 60000ms
    files:
      /etc/fstab: |
        192.0.2.5:/export/films /srv/films nfs _netdev 0 0
  pve2:
    pve: 8
    memory: 128GiB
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

        iface eno1 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports eno1

        auto vmbr1
        iface vmbr1 inet manual
        	bridge-ports none
      /etc/fstab: |
        192.0.2.5:/export/films /srv/films nfs _netdev 0 0
    redundant-storage:
      - multipath
    resync-time: 60000ms
  pve3:
    pve: 8
    memory: 128GiB
    osds: []
    redundant-storage:
      - multipath
    resync-time: 240000ms
    files:
      /etc/fstab: |
        192.0.2.5:/export/films /srv/films nfs _netdev 0 0
    installed:
      qemu-server: 8.4.5
  pve4:
    pve: 8
    memory: 128GiB
    osds: []
    pending:
      - name: libpve-common-perl
        to: 8.3.8
        bytes: 180000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
    redundant-storage:
      - multipath
    resync-time: 720000ms
    files:
      /etc/fstab: |
        192.0.2.5:/export/films /srv/films nfs _netdev 0 0
  pve5:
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
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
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
      /etc/fstab: |
        192.0.2.5:/export/films /srv/films nfs _netdev 0 0
    redundant-storage:
      - multipath
    resync-time: 60000ms
  pve6:
    pve: 8
    memory: 128GiB
    osds: []
    pending:
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
    redundant-storage:
      - multipath
    resync-time: 720000ms
    files:
      /etc/fstab: |
        192.0.2.5:/export/films /srv/films nfs _netdev 0 0
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 9126785194
    on-boot: true
    status: running
    storage: local
    config:
      agent: "1"
    inside:
      answers-after: 120000ms
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 16176615642
    on-boot: true
    status: running
    ha: {}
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
        usb: type=read-only,message=disk is away
      work: []
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 1241477948
    on-boot: true
    status: running
    config:
      mp0: /srv/films/new,mp=/data
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 14954258496
    on-boot: true
    status: running
  "202":
    kind: lxc
    name: guest202
    on: pve2
    memory: 5092021070
    on-boot: true
    status: running
    config:
      mp0: /srv/films/new,mp=/data
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 45500725205
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      answers-after: 60000ms
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 7279898549
    on-boot: true
    status: running
  "500":
    kind: lxc
    name: guest500
    on: pve5
    memory: 28471538250
    on-boot: true
    status: running
    config:
      mp0: /srv/films/new,mp=/data
  "600":
    kind: qemu
    name: guest600
    on: pve6
    memory: 16805582090
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      answers-after: 300000ms
  "601":
    kind: qemu
    name: guest601
    on: pve6
    memory: 2494541802
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      answers-after: 60000ms
storages:
  nightly:
    type: pbs
    server: 10.98.0.101
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending: []
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 180000ms
        for: 360000ms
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
      - unbound.service
approved: shown
config:
  drain: auto
  reboot: when-needed
  return_guests: false
  limits:
    moves_at_once: 4
    moves_per_target: 2
    memory_reserve_percent: 5
    failed_nodes: 0
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "100": shutdown
      "200": shutdown
      "202": shutdown
      "500": shutdown
      all: migrate
    patch: {}
    canaries:
      "300": guest300
  kernel_errors: pause
  repair_dpkg: never
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 0
    media:
      kind: linux
      host: 192.0.2.6
      checks:
        - tcp://:80
    backup:
      snapshot: false
      kind: pbs
      vmid: 101
      name: guest101
  attempts:
    refresh: 1
    fetch: 3
    guest: 1
    upgrade: 4
    reboot: 2
    other: 2
  windows:
    - sat 22:00-04:34
    - sun 05:15-06:04
    - daily 07:00-02:00
  time_zone: UTC
do:
  - when: pve/pve3/canary-300 started
    person: starts-backup
    guest: 300
    takes: 1m
chance:
  kinds:
    - backup
    - link
    - person
    - service
  every: 1800000ms
  calls-fail: 0
  rolls-back: kernel
  takes-rollbacks: true
  after:
    step:
      - client work
    warning:
      - cancel
      - client work
    pause:
      - repository moves
    handover: []
  timer: true
  starts-over: false
expect:
  run: abandoned
