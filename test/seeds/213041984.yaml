# Seed 213041984
# nodes: pve1 (9 packages), pve2 (nothing pending); proxroll on pve1
# guests: ct 200 on pve2 stopped
# quorum: {"qdevice":{}}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"replica_age_minutes":180,"moves_per_target":3,"memory_reserve_percent":0,"failed_nodes":0},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"shutdown","tag:odd":"migrate-with-disks"},"patch":{}},"new_kernel":"try-or-block","clean_up":"autoremove","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"}}}
# drains pve2
# swarm: apt lock, clock, guest deleted, new kernel hangs, next boot, person, slow boot, every 120 s; 0 % of the calls fail; away for 168 h after a snapshot; snapshots fail; after a step: ceph rebalances, long backup, client work, alertmanager down, version rejected; after a warning: alert
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 213041984
name: prod
quorum:
  qdevice: {}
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
    grub-on: /dev/sda2
    redundant-storage:
      - drbd
    resync-time: 720000ms
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    grub-on: /dev/sda2
    unused:
      - libunused1
    redundant-storage:
      - drbd
    resync-time: 60000ms
guests:
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 13993441525
    on-boot: true
    status: stopped
    tags:
      - odd
    storage: tank
    disk: 8GiB
    replicas:
      pve1:
        age: 480000ms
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
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 0ms
        for: 60000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 1320000ms
        for: 180000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 960000ms
        for: 600000ms
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
      - name: libexpat1
        source: expat
        from: 2.7.1-2
        to: 2.7.1-2+deb13u1
        origin: Debian:13.2/stable
        changelog:
          - CVE-2026-1111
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
      - nginx.service
drain: pve2
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    replica_age_minutes: 180
    moves_per_target: 3
    memory_reserve_percent: 0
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
      all: shutdown
      tag:odd: migrate-with-disks
    patch: {}
  new_kernel: try-or-block
  clean_up: autoremove
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 0
    media:
      kind: linux
      host: 192.0.2.6
do:
  - when: +1m after run drained
    node: pve2
    does: down
  - when: +2m after run drained
    node: pve2
    does: switched-on
  - when: +10m after run drained
    person: undrains
    node: pve2
chance:
  kinds:
    - apt lock
    - clock
    - guest deleted
    - new kernel hangs
    - next boot
    - person
    - slow boot
  every: 120000ms
  calls-fail: 0
  snapshots-fail: true
  absence: 604800000ms
  after:
    step:
      - ceph rebalances
      - long backup
      - client work
      - alertmanager down
      - version rejected
    warning:
      - alert
    pause: []
  timer: true
  starts-over: true
expect:
  run: finished
