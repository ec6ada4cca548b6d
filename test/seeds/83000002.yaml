# Seed 83000002
# nodes: pve1 (nothing pending, OSDs 0 1), pve2 (4 packages, OSDs 2 3), pve3 (3 packages, OSDs 4 5), pve4 (4 packages, a kernel, OSDs 6 7), pve5 (4 packages, OSDs 8 9); proxroll on pve1; Ceph: {"monitors":["pve3","pve4","pve5"],"managers":["pve1","pve2"],"outdated":["pve3","osd.8"],"checks":{"POOL_NO_REDUNDANCY":{"severity":"HEALTH_WARN"}}}
# guests: vm 100 on pve1, vm 101 on pve1 stopped, vm 200 on pve2, vm 300 on pve3 stopped, ct 301 on pve3, vm 500 on pve5, vm 501 on pve5, vm 502 on pve5
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"replica_age_minutes":180,"moves_per_target":1,"memory_reserve_percent":5,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate","tag:odd":"migrate-with-disks"}},"allow_removals":["libold*"],"machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6","checks":["tcp://:80"]}},"windows":["sat 22:00-04:44","sun 05:15-06:00","daily 07:00-02:00"],"time_zone":"UTC","after_first_node":"wait","nodes":{"pve4":{"receive_guests":false}},"harmless_ceph_checks":["POOL_NO_REDUNDANCY"]}
# started by an operator with the plan that was shown
# only pve3, pve2
# swarm: boots without guests, ceph rebalances, clock, hang, kernel error, old kernel, qdevice, every 480 s; 0 % of the calls fail; after a step: ceph rebalances, long backup, client work, guest started, patched node gets worse; after a pause: guest repository moves; after a handover: pause, kill
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 83000002
name: prod
ceph:
  monitors:
    - pve3
    - pve4
    - pve5
  managers:
    - pve1
    - pve2
  outdated:
    - pve3
    - osd.8
  checks:
    POOL_NO_REDUNDANCY:
      severity: HEALTH_WARN
nodes:
  pve1:
    pve: 8
    memory: 32GiB
    osds:
      - 0
      - 1
    pending: []
    reboot-required:
      - libc6
  pve2:
    pve: 8
    memory: 32GiB
    osds:
      - 2
      - 3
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
    installed:
      libold1: 1.0-1
    removals:
      - libold1
    kernels:
      - 6.8.12-14-pve
  pve3:
    pve: 8
    memory: 32GiB
    osds:
      - 4
      - 5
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
    kernels:
      - 6.8.12-14-pve
  pve4:
    pve: 8
    memory: 32GiB
    osds:
      - 6
      - 7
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
    installed:
      libold1: 1.0-1
    removals:
      - libold1
  pve5:
    pve: 8
    memory: 32GiB
    osds:
      - 8
      - 9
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
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    tags:
      - odd
    storage: tank
    disk: 8GiB
    replicas:
      pve3:
        age: 1260000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 5714330745
    on-boot: true
    status: stopped
    tags:
      - odd
    shutdown-time: 240000ms
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 9118723997
    on-boot: true
    status: running
    shutdown-time: 420000ms
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 5474691910
    on-boot: true
    status: stopped
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 2748877565
    on-boot: true
    status: running
    shutdown-time: 420000ms
    storage: tank
    disk: 8GiB
    replicas:
      pve5:
        age: 4080000ms
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 3240715107
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve2:
        age: 1140000ms
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 2950817580
    on-boot: true
    status: running
    shutdown-time: 480000ms
  "502":
    kind: qemu
    name: guest502
    on: pve5
    memory: 1GiB
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve2:
        age: 1620000ms
storages:
  tank:
    type: zfspool
    content: images,rootdir
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending:
      - name: openmediavault
        from: 8.5.6-1
        to: 8.5.7-1
      - name: apparmor
        from: 4.1.0-1
        to: 4.1.0-2
        origin: Debian:13.2/stable
        requests-reboot: true
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
    services:
      - smbd.service
    settings:
      - nfs
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 660000ms
        for: 1020000ms
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: libxml2
        from: 2.12.7-1
        to: 2.12.7-2
        origin: Debian:13.2/stable
        changelog: unreachable
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
    services:
      - nginx.service
    failing:
      - nginx
approved: shown
only:
  - pve3
  - pve2
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    replica_age_minutes: 180
    moves_per_target: 1
    memory_reserve_percent: 5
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
      all: migrate
      tag:odd: migrate-with-disks
  allow_removals:
    - libold*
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
  windows:
    - sat 22:00-04:44
    - sun 05:15-06:00
    - daily 07:00-02:00
  time_zone: UTC
  after_first_node: wait
  nodes:
    pve4:
      receive_guests: false
  harmless_ceph_checks:
    - POOL_NO_REDUNDANCY
chance:
  kinds:
    - boots without guests
    - ceph rebalances
    - clock
    - hang
    - kernel error
    - old kernel
    - qdevice
  every: 480000ms
  calls-fail: 0
  takes-rollbacks: true
  after:
    step:
      - ceph rebalances
      - long backup
      - client work
      - guest started
      - patched node gets worse
    warning: []
    pause:
      - guest repository moves
    handover:
      - pause
      - kill
  timer: true
  starts-over: false
  accepts-plans: true
  edits: guest-hook
expect:
  run: finished
