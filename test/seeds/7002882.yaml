# Seed 7002882
# nodes: pve1 (2 packages, a kernel), pve2 (nothing pending), pve3 (2 packages); proxroll on pve1
# guests: vm 100 on pve1 HA, vm 101 on pve1 HA, ct 200 on pve2 HA, ct 300 on pve3
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"moves_per_target":2,"memory_reserve_percent":5,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"}},"upgrade":"security"}
# swarm: clock, guest refuses, kill, every 45 s; 2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 7002882
name: prod
crs: ha=static
nodes:
  pve1:
    pve: 8
    memory: 32GiB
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
  pve2:
    pve: 8
    memory: 32GiB
    osds: []
    pending: []
  pve3:
    pve: 8
    memory: 32GiB
    osds: []
    pending:
      - name: libpve-common-perl
        to: 8.3.8
        bytes: 180000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 4606794648
    on-boot: true
    status: running
    ha: {}
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 3749047358
    on-boot: true
    status: running
    ha: {}
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 2163204056
    on-boot: true
    status: running
    ha: {}
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 9031837632
    on-boot: true
    status: running
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    moves_per_target: 2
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
  upgrade: security
chance:
  kinds:
    - clock
    - guest refuses
    - kill
  every: 45000ms
  calls-fail: 0.02
expect:
  run: finished
