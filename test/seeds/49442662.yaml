# Seed 49442662
# nodes: pve1 (3 packages, a kernel); proxroll on pve1
# guests: none
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3,"moves_per_target":3,"memory_reserve_percent":5,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"shutdown"}},"upgrade":"security","upgrade_also":["pve-*","proxmox-*"],"repair_dpkg":"always"}
# drains pve1
# some of the other nodes already run Proxmox VE 9
# swarm: apt lock, guest deleted, kill, login, old kernel, repository moves, every 120 s; 2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 49442662
name: prod
max-workers: 2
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
    new-kernel: 6.8.12-18-pve
guests: {}
drain: pve1
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 3
    moves_per_target: 3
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
      all: shutdown
  upgrade: security
  upgrade_also:
    - pve-*
    - proxmox-*
  repair_dpkg: always
do:
  - when: +1m after run drained
    person: upgrades-release
    node: pve1
  - when: +300m after run drained
    person: undrains
    node: pve1
chance:
  kinds:
    - apt lock
    - guest deleted
    - kill
    - login
    - old kernel
    - repository moves
  every: 120000ms
  calls-fail: 0.02
expect:
  run: finished
