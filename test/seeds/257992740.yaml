# Seed 257992740
# nodes: pve1 (nothing pending, OSDs 0 1), pve2 (4 packages, a kernel, OSDs 2 3), pve3 (4 packages, OSDs 4 5); proxroll on pve1; Ceph: {"monitors":["pve1","pve2","pve3"],"outdated":["pve1","osd.0"],"crushNames":{"pve2":"oldname"}}
# guests: vm 100 on pve1, ct 101 on pve1, ct 102 on pve1 HA, ct 200 on pve2, ct 300 on pve3 HA, vm 301 on pve3
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"}},"on_repository_change":"continue","repair_dpkg":"never","attempts":{"refresh":3,"fetch":2,"guest":2,"upgrade":1,"reboot":2,"other":4},"machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"upgrade","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3"},"ssh":{"user":"admin"}}}}
# drains pve1
# some of the other nodes already run Proxmox VE 9
# swarm: apt lock, backup, failing postinst, guest appears, guest moved, hang, storage, every 120 s; 0 % of the calls fail; away for 3 h after a snapshot
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 257992740
name: prod
ceph:
  monitors:
    - pve1
    - pve2
    - pve3
  outdated:
    - pve1
    - osd.0
  crush-names:
    pve2: oldname
nodes:
  pve1:
    pve: 8
    memory: 32GiB
    osds:
      - 0
      - 1
    pending: []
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
    new-kernel: 6.8.12-18-pve
  pve3:
    pve: 9
    memory: 32GiB
    osds:
      - 4
      - 5
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 2529875606
    on-boot: true
    status: running
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 2558465081
    on-boot: true
    status: running
    ha: {}
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 7488047325
    on-boot: true
    status: running
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 3335771860
    on-boot: true
    status: running
    ha: {}
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 5604024189
    on-boot: true
    status: running
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: ugw
        name: net0
        model: A
        newer: 7.2.120.16300
        boot-time: 360000ms
        loses-orders: 1
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        boot-time: 180000ms
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: B
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 300000ms
        loses-orders: 1
      74:ac:b9:00:00:04:
        type: uap
        name: net3
        model: B
        uplink: 74:ac:b9:00:00:02
        boot-time: 360000ms
        loses-orders: 1
    cables:
      pve1:
        - 74:ac:b9:00:00:02
      pve2:
        - 74:ac:b9:00:00:01
      pve3:
        - 74:ac:b9:00:00:02
drain: pve1
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 2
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
  on_repository_change: continue
  repair_dpkg: never
  attempts:
    refresh: 3
    fetch: 2
    guest: 2
    upgrade: 1
    reboot: 2
    other: 4
  machines:
    network:
      kind: unifi
      host: 192.0.2.1
      key:
        env: KEY
      action: upgrade
      devices:
        74:ac:b9:00:00:01: device0
        74:ac:b9:00:00:02: device1
        74:ac:b9:00:00:03: device2
        74:ac:b9:00:00:04: device3
      ssh:
        user: admin
do:
  - when: +1m after run drained
    person: upgrades-release
    node: pve1
  - when: +10m after run drained
    person: undrains
    node: pve1
chance:
  kinds:
    - apt lock
    - backup
    - failing postinst
    - guest appears
    - guest moved
    - hang
    - storage
  every: 120000ms
  calls-fail: 0
  absence: 10800000ms
expect:
  run: finished
