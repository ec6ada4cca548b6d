# Seed 9317547
# nodes: pve1 (3 packages), pve2 (1 packages, a kernel), pve3 (2 packages), pve4 (nothing pending), pve5 (nothing pending); proxroll on pve3
# guests: vm 100 on pve1, ct 101 on pve1, ct 102 on pve1, vm 200 on pve2, ct 201 on pve2, vm 300 on pve3, vm 400 on pve4, vm 401 on pve4, vm 500 on pve5 local, vm 501 on pve5 stopped, vm 502 on pve5
# quorum: {}
# config: {"drain":"auto","reboot":"always","return_guests":true,"limits":{"moves_at_once":1,"replica_age_minutes":30},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"500":"leave","all":"migrate","tag:odd":"shutdown"}},"kernel_errors":"warn","repair_dpkg":"always","clean_up":"autoremove"}
# swarm: apt lock, boots without guests, guest appears, guest moved, every 45 s; 0.2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 9317547
name: prod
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
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
  pve2:
    pve: 8
    memory: 32GiB
    osds: []
    pending:
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
    new-kernel: 6.8.12-18-pve
    unused:
      - libunused1
  pve3:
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
    unused:
      - libunused1
  pve4:
    pve: 8
    memory: 32GiB
    osds: []
    pending: []
  pve5:
    pve: 8
    memory: 32GiB
    osds: []
    pending: []
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 2869735760
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve5:
        age: 3060000ms
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 1102843661
    on-boot: true
    status: running
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 3190731941
    on-boot: true
    status: running
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 5179784517
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve1:
        age: 3060000ms
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 4994602893
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve1:
        age: 600000ms
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 6298904440
    on-boot: true
    status: running
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 2309626674
    on-boot: true
    status: running
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 1GiB
    on-boot: true
    status: running
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 3706054855
    on-boot: true
    status: running
    storage: local
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 2284849542
    on-boot: true
    status: stopped
  "502":
    kind: qemu
    name: guest502
    on: pve5
    memory: 2964575442
    on-boot: true
    status: running
storages:
  tank:
    type: zfspool
    content: images,rootdir
config:
  drain: auto
  reboot: always
  return_guests: true
  limits:
    moves_at_once: 1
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
      "500": leave
      all: migrate
      tag:odd: shutdown
  kernel_errors: warn
  repair_dpkg: always
  clean_up: autoremove
chance:
  kinds:
    - apt lock
    - boots without guests
    - guest appears
    - guest moved
  every: 45000ms
  calls-fail: 0.002
expect:
  run: finished
