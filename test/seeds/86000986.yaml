# Seed 86000986
# nodes: pve1 (7 packages), pve2 (7 packages), pve3 (9 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1, ct 101 on pve1, vm 200 on pve2, vm 201 on pve2, vm 300 on pve3, vm 301 on pve3 stopped
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"extra_moves":1,"guests_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","201":"shutdown","300":"shutdown","all":"migrate","type:ct":"shutdown","pool:lab":"shutdown","tag:red":"migrate","tag:odd":"migrate","guest101":"shutdown","guest200":"shutdown"},"patch":{}},"attempts":{"refresh":1,"fetch":4,"guest":3,"upgrade":4,"reboot":1,"other":2},"windows":["sun 04:00-04:34","sun 05:15-05:47","daily 07:00-02:00"],"time_zone":"UTC","new_kernel_series_days":60,"nodes":{"pve1":{"upgrade":"security"}},"timer":"approved-plans"}
# swarm: boots without guests, clock, guest appears, guest lock, next boot, person, power off, every 480 s; 2 % of the calls fail; away for 3 h after a snapshot; snapshots fail; after a step: ceph rebalances, client work, alertmanager down, lists refreshed; after a warning: pause, client work; after a pause: timer, repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 86000986
name: prod
routes:
  - through: 100
    to: 198.51.100.5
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
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    corosync-links: 2
  pve2:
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
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    kernels:
      - 6.14.11-5-pve
    corosync-links: 2
    held:
      - openssh-server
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
    corosync-links: 2
    new-series: 7.0.14-30-pve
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
    pool: prod
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 1324240057
    on-boot: true
    status: running
    storage: nas
    tags: []
    pool: lab
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 4093387352
    on-boot: true
    status: running
    tags:
      - odd
    storage: nas
    pool: prod
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 5353807429
    on-boot: true
    status: running
    tags:
      - odd
      - blue
    storage: nas
    pool: prod
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 2467548022
    on-boot: true
    status: running
    tags: []
    pool: prod
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 5680344538
    on-boot: true
    status: stopped
    tags:
      - blue
storages:
  nas:
    type: truenasplugin
    shared: true
    served-by: 300
  remote:
    type: nfs
    server: 198.51.100.5
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    extra_moves: 1
    guests_at_once: 3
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
      "201": shutdown
      "300": shutdown
      all: migrate
      type:ct: shutdown
      pool:lab: shutdown
      tag:red: migrate
      tag:odd: migrate
      guest101: shutdown
      guest200: shutdown
    patch: {}
  attempts:
    refresh: 1
    fetch: 4
    guest: 3
    upgrade: 4
    reboot: 1
    other: 2
  windows:
    - sun 04:00-04:34
    - sun 05:15-05:47
    - daily 07:00-02:00
  time_zone: UTC
  new_kernel_series_days: 60
  nodes:
    pve1:
      upgrade: security
  timer: approved-plans
chance:
  kinds:
    - boots without guests
    - clock
    - guest appears
    - guest lock
    - next boot
    - person
    - power off
  every: 480000ms
  calls-fail: 0.02
  snapshots-fail: true
  absence: 10800000ms
  after:
    step:
      - ceph rebalances
      - client work
      - alertmanager down
      - lists refreshed
    warning:
      - pause
      - client work
    pause:
      - timer
      - repository moves
    handover: []
  timer: true
  starts-over: false
expect:
  run: finished
