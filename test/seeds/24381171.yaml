# Seed 24381171
# nodes: pve1 (7 packages); proxroll on pve1
# guests: ct 100 on pve1 local, vm 101 on pve1, ct 102 on pve1
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3,"moves_per_target":1,"memory_reserve_percent":0,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","102":"shutdown","all":"shutdown"}},"reboot_by":"auto","deactivate_proxlb":true,"on_repository_change":"continue","repair_dpkg":"always"}
# drains pve1
# swarm: clock, hang, link, person, power off, qdevice, every 45 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 24381171
name: prod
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
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: lost
    proxlb: true
    corosync-links: 2
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 3038646612
    on-boot: true
    status: running
    storage: local
    shutdown-time: 360000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 3738909568
    on-boot: true
    status: running
    storage: nas
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 2224506819
    on-boot: true
    status: running
    storage: nas
    shutdown-time: 360000ms
storages:
  nas:
    type: nfs
    served-by: 100
drain: pve1
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 3
    moves_per_target: 1
    memory_reserve_percent: 0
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
      "100": shutdown
      "101": shutdown
      "102": shutdown
      all: shutdown
  reboot_by: auto
  deactivate_proxlb: true
  on_repository_change: continue
  repair_dpkg: always
do:
  - when: +10m after run drained
    person: undrains
    node: pve1
chance:
  kinds:
    - clock
    - hang
    - link
    - person
    - power off
    - qdevice
  every: 45000ms
  calls-fail: 0
expect:
  run: finished
