# Seed 3000026
# nodes: pve1 (4 packages, a kernel), pve2 (2 packages, a kernel), pve3 (4 packages, a kernel); proxroll on pve3
# guests: ct 100 on pve1 HA, vm 101 on pve1, vm 200 on pve2, vm 201 on pve2 HA, vm 202 on pve2, vm 300 on pve3 HA
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"}},"repair_dpkg":"always","attempts":{"refresh":4,"fetch":4,"guest":2,"upgrade":4,"reboot":4,"other":4}}
# drains pve2
# some of the other nodes already run Proxmox VE 9
# swarm: ceph rebalances, kill, no fast restart, power off, every 480 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 3000026
name: prod
max-workers: 3
nodes:
  pve1:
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
    new-kernel: 6.8.12-18-pve
  pve3:
    pve: 9
    memory: 128GiB
    osds: []
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 19844474069
    on-boot: true
    status: running
    ha: {}
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 14755262128
    on-boot: true
    status: running
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 3602814471
    on-boot: true
    status: running
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 10081437880
    on-boot: true
    status: running
    ha: {}
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 12657690165
    on-boot: true
    status: running
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 37806807168
    on-boot: true
    status: running
    ha: {}
drain: pve2
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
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
  repair_dpkg: always
  attempts:
    refresh: 4
    fetch: 4
    guest: 2
    upgrade: 4
    reboot: 4
    other: 4
do:
  - when: +300m after run drained
    person: undrains
    node: pve2
chance:
  kinds:
    - ceph rebalances
    - kill
    - no fast restart
    - power off
  every: 480000ms
  calls-fail: 0
expect:
  run: finished
