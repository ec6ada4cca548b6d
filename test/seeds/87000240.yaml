# Seed 87000240
# nodes: pve1 (2 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1 stopped local, vm 101 on pve1 local, vm 102 on pve1 stopped local
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","102":"shutdown","all":"shutdown"},"patch":{"all":true,"tag:frozen":"never"}},"allow_removals":["libold*"],"repair_dpkg":"never","clean_up":"autoremove","windows":["sun 04:00-04:33","sun 05:15-06:16","daily 07:00-02:00"],"time_zone":"UTC","backups":{"newest":"3d"},"machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"both","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2"},"ssh":{"user":"admin"}}},"hooks":{"guests":{"for":"guests","before":"/usr/local/sbin/before-guests","after":"/usr/local/sbin/after-guests"}}}
# swarm: apt lock, backup, clock, guest lock, hold, every 1800 s; 0 % of the calls fail; snapshots fail; after a step: ceph rebalances, client work, guest repository moves, manual shutdown; after a pause: guest repository moves; after a handover: cancel
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 87000240
name: prod
routes:
  - through: 101
    to: 198.51.100.5
nodes:
  pve1:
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
    new-kernel: 6.8.12-18-pve
    corosync-links: 2
    files:
      /usr/local/sbin/before-guests: |
        #!/bin/sh
        true
      /usr/local/sbin/after-guests: |
        #!/bin/sh
        true
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 3429870851
    on-boot: true
    status: stopped
    storage: local
    config:
      agent: "1"
    inside:
      answers-after: 1800000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 5747735089
    on-boot: true
    status: running
    storage: local
    config:
      agent: "1"
    inside:
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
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
        - unbound.service
      loses-services:
        - nginx.service
    tags:
      - patch
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 1485525546
    on-boot: true
    status: stopped
    storage: local
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: libxml2
          from: 2.12.7-1
          to: 2.12.7-2
          origin: Debian:13.2/stable
          changelog: unreachable
      services:
        - nginx.service
        - unbound.service
      hangs-once-upgraded: true
    tags:
      - frozen
    shutdown-time: 240000ms
storages:
  remote:
    type: nfs
    server: 198.51.100.5
machines: {}
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: B
        boot-time: 60000ms
        without-ssh: true
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: B
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 300000ms
      74:ac:b9:00:00:03:
        type: usw
        name: net2
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 180000ms
        loses-orders: 1
    cables:
      pve1:
        - 74:ac:b9:00:00:03
config:
  drain: auto
  reboot: when-needed
  return_guests: true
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
      "100": shutdown
      "101": shutdown
      "102": shutdown
      all: shutdown
    patch:
      all: true
      tag:frozen: never
  allow_removals:
    - libold*
  repair_dpkg: never
  clean_up: autoremove
  windows:
    - sun 04:00-04:33
    - sun 05:15-06:16
    - daily 07:00-02:00
  time_zone: UTC
  backups:
    newest: 3d
  machines:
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
      ssh:
        user: admin
  hooks:
    guests:
      for: guests
      before: /usr/local/sbin/before-guests
      after: /usr/local/sbin/after-guests
chance:
  kinds:
    - apt lock
    - backup
    - clock
    - guest lock
    - hold
  every: 1800000ms
  calls-fail: 0
  snapshots-fail: true
  rolls-back: kernel-in-next-turn
  after:
    step:
      - ceph rebalances
      - client work
      - guest repository moves
      - manual shutdown
    warning: []
    pause:
      - guest repository moves
    handover:
      - cancel
  timer: true
  starts-over: false
expect:
  run: finished
