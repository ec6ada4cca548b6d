# Seed 3000108
# nodes: pve1 (4 packages, a kernel), pve2 (2 packages, a kernel), pve3 (3 packages); proxroll on pve2
# guests: vm 100 on pve1, vm 101 on pve1
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3,"moves_per_target":3,"memory_reserve_percent":20,"failed_nodes":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":240},"guests":{"policy":{"100":"shutdown","101":"shutdown","all":"migrate"},"patch":{}}}
# swarm: clock, kill, link, new kernel hangs, next boot, person, every 480 s; 0.2 % of the calls fail; away for 1 h after a snapshot
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 3000108
name: prod
nodes:
  pve1:
    pve: 8
    memory: 64GiB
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
  pve2:
    pve: 8
    memory: 64GiB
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
    pve: 8
    memory: 64GiB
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
    installed-after-boot:
      - libc6
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 2385235613
    on-boot: true
    status: running
    shutdown-time: 300000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1557186168
    on-boot: true
    status: running
    storage: nas
    shutdown-time: 420000ms
storages:
  nas:
    type: nfs
    served-by: 100
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 3
    moves_per_target: 3
    memory_reserve_percent: 20
    failed_nodes: 1
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
    run: 240
  guests:
    policy:
      "100": shutdown
      "101": shutdown
      all: migrate
    patch: {}
chance:
  kinds:
    - clock
    - kill
    - link
    - new kernel hangs
    - next boot
    - person
  every: 480000ms
  calls-fail: 0.002
  absence: 3600000ms
expect:
  run: finished
