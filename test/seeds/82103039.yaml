# Seed 82103039
# nodes: pve1 (nothing pending), pve2 (4 packages, a kernel), pve3 (1 packages, a kernel), pve4 (2 packages, a kernel); proxroll on pve2
# guests: vm 100 on pve1 stopped, vm 101 on pve1, vm 102 on pve1, vm 200 on pve2, vm 300 on pve3, vm 301 on pve3, vm 302 on pve3, vm 400 on pve4
# quorum: {"qdevice":{}}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1,"guests_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate","pool:lab":"shutdown","tag:red":"migrate","tag:blue":"shutdown","guest300":"shutdown","guest301":"shutdown","guest302":"shutdown","guest400":"shutdown"},"patch":{},"canaries":{"100":"guest100"}},"new_kernel":"try-or-block","clean_up":"autoremove","machines":{"pi":{"kind":"linux","host":"10.99.0.250"}},"windows":["sun 05:00-05:42","sun 06:15-06:50","daily 08:00-03:00"],"time_zone":"Europe/Berlin","after_first_node":"wait-for-new-kernel","new_kernel_series_days":60,"lead_node":"pve1","lead_days":14,"nodes":{"pve3":{"receive_guests":false}},"timer":"approved-plans"}
# swarm: ceph rebalances, guest moved, hang, login, new kernel hangs, power off, every 480 s; 0 % of the calls fail; away for 1 h after a snapshot; snapshots fail; after a step: client work, alert, alertmanager down, guest repository moves, manual maintenance; after a pause: repository moves; after a handover: cancel
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 82103039
name: prod
quorum:
  qdevice: {}
routes:
  - through: 400
    to: qdevice
    hidden: true
  - through: 302
    to: 198.51.100.5
nodes:
  pve1:
    pve: 8
    memory: 128GiB
    osds: []
    grub-on: /dev/sda2
    unused:
      - libunused1
    new-series: 6.14.8-2-pve
    kernel: 6.8.12-18-pve
    installed:
      qemu-server: 8.4.5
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
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
    grub-on: /dev/sda2
    new-series: 6.14.8-2-pve
  pve3:
    pve: 8
    memory: 128GiB
    osds: []
    pending:
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
    new-kernel: 6.8.12-18-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    new-series: 6.14.8-2-pve
  pve4:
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
    new-kernel: 6.8.12-18-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    unused:
      - libunused1
    new-series: 6.14.8-2-pve
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 4419172750
    on-boot: true
    status: stopped
    tags: []
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 2027685518
    on-boot: true
    status: running
    shutdown-time: 240000ms
    tags: []
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 3626940320
    on-boot: true
    status: running
    tags: []
    pool: prod
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 10111236245
    on-boot: true
    status: running
    tags: []
    pool: prod
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 7501899815
    on-boot: true
    status: running
    storage: remote
    tags:
      - red
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 9226272942
    on-boot: true
    status: running
    storage: remote
    tags:
      - red
    pool: lab
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 10909173418
    on-boot: true
    status: running
    shutdown-time: 240000ms
    tags: []
    pool: lab
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 43857493472
    on-boot: true
    status: running
    shutdown-time: 360000ms
    tags: []
    pool: lab
storages:
  remote:
    type: nfs
    server: 198.51.100.5
machines:
  10.99.0.250:
    name: pi
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
    services:
      - nginx.service
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
    guests_at_once: 1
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
      pool:lab: shutdown
      tag:red: migrate
      tag:blue: shutdown
      guest300: shutdown
      guest301: shutdown
      guest302: shutdown
      guest400: shutdown
    patch: {}
    canaries:
      "100": guest100
  new_kernel: try-or-block
  clean_up: autoremove
  machines:
    pi:
      kind: linux
      host: 10.99.0.250
  windows:
    - sun 05:00-05:42
    - sun 06:15-06:50
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  after_first_node: wait-for-new-kernel
  new_kernel_series_days: 60
  lead_node: pve1
  lead_days: 14
  nodes:
    pve3:
      receive_guests: false
  timer: approved-plans
do:
  - when: pve/pve3/rejoin done
    node: pve3
    cannot-start:
      - 300
      - 301
      - 302
chance:
  kinds:
    - ceph rebalances
    - guest moved
    - hang
    - login
    - new kernel hangs
    - power off
  every: 480000ms
  calls-fail: 0
  snapshots-fail: true
  rolls-back: kernel-in-next-turn
  absence: 3600000ms
  after:
    step:
      - client work
      - alert
      - alertmanager down
      - guest repository moves
      - manual maintenance
    warning: []
    pause:
      - repository moves
    handover:
      - cancel
  timer: true
  starts-over: true
expect:
  run: finished
