# Seed 9203948
# nodes: pve1 (8 packages, a kernel), pve2 (nothing pending), pve3 (nothing pending); proxroll on pve1
# guests: vm 100 on pve1, vm 101 on pve1, ct 102 on pve1 HA, ct 200 on pve2, vm 201 on pve2 HA, vm 300 on pve3, vm 301 on pve3, vm 302 on pve3 HA
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1,"moves_per_target":4,"memory_reserve_percent":5,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"}},"deactivate_proxlb":true,"deactivate_rebalance":true,"clean_up":"autoremove","attempts":{"refresh":2,"fetch":1,"guest":1,"upgrade":2,"reboot":4,"other":1},"hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"]}
# swarm: guest appears, lists locked, login, power cycle, every 480 s; 2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 9203948
name: prod
crs: ha=dynamic,ha-auto-rebalance=1
nodes:
  pve1:
    pve: 9
    memory: 128GiB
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    corosync-links: 2
    held:
      - libpve-storage-perl
  pve2:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    unused:
      - libunused1
    corosync-links: 2
  pve3:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    proxlb: true
    corosync-links: 2
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 10565163488
    on-boot: true
    status: running
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 7089584544
    on-boot: true
    status: running
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 14276057809
    on-boot: true
    status: running
    ha: {}
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 7532618778
    on-boot: true
    status: running
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 18172798917
    on-boot: true
    status: running
    ha: {}
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 5487882122
    on-boot: true
    status: running
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 13804893948
    on-boot: true
    status: running
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 8659884867
    on-boot: true
    status: running
    ha: {}
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
    moves_per_target: 4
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
  deactivate_proxlb: true
  deactivate_rebalance: true
  clean_up: autoremove
  attempts:
    refresh: 2
    fetch: 1
    guest: 1
    upgrade: 2
    reboot: 4
    other: 1
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
chance:
  kinds:
    - guest appears
    - lists locked
    - login
    - power cycle
  every: 480000ms
  calls-fail: 0.02
expect:
  run: finished
