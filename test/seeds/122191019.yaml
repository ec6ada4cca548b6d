# Seed 122191019
# nodes: pve1 (3 packages, a kernel, OSDs 0 1), pve2 (nothing pending, OSDs 2 3), pve3 (2 packages, a kernel, OSDs 4 5); proxroll on pve2; Ceph: {"managers":["pve3","pve2"],"outdated":["pve1","osd.1"]}
# guests: ct 200 on pve2 stopped, vm 201 on pve2 HA, vm 300 on pve3 HA, vm 301 on pve3 stopped HA
# quorum: {}
# config: {"drain":"auto","reboot":"always","return_guests":true,"limits":{"moves_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"shutdown"},"patch":{"201":{"name":"guest201","snapshot":true}}},"repair_dpkg":"never"}
# drains pve3
# some of the other nodes already run Proxmox VE 9
# swarm: apt lock, archives locked, backup, clock, kill, link, lists locked, login, new kernel hangs, every 120 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 122191019
name: prod
ceph:
  managers:
    - pve3
    - pve2
  outdated:
    - pve1
    - osd.1
max-workers: 3
nodes:
  pve1:
    pve: 8
    memory: 32GiB
    osds:
      - 0
      - 1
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
    new-kernel: 6.8.12-18-pve
  pve2:
    pve: 8
    memory: 32GiB
    osds:
      - 2
      - 3
    pending: []
  pve3:
    pve: 8
    memory: 32GiB
    osds:
      - 4
      - 5
    pending:
      - name: libc6
        to: 2.36-9+deb12u13
        origin: Debian-Security:12/oldstable-security
        bytes: 2700000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
    new-kernel: 6.8.12-18-pve
    installed-after-boot:
      - libc6
guests:
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 5701091064
    on-boot: true
    status: stopped
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 3665324906
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
        - unbound.service
      loses-services:
        - nginx.service
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1193985148
    on-boot: true
    status: running
    ha: {}
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 3227610285
    on-boot: true
    status: stopped
    ha: {}
drain: pve3
config:
  drain: auto
  reboot: always
  return_guests: true
  limits:
    moves_at_once: 3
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
    patch:
      "201":
        name: guest201
        snapshot: true
  repair_dpkg: never
do:
  - when: +1m after run drained
    person: upgrades-release
    node: pve3
  - when: +10m after run drained
    person: undrains
    node: pve3
chance:
  kinds:
    - apt lock
    - archives locked
    - backup
    - clock
    - kill
    - link
    - lists locked
    - login
    - new kernel hangs
  every: 120000ms
  calls-fail: 0
expect:
  run: finished
