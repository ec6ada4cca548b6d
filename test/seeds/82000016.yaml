# Seed 82000016
# nodes: pve1 (7 packages, a kernel), pve2 (6 packages), pve3 (8 packages); proxroll on pve1
# guests: vm 100 on pve1, vm 101 on pve1 stopped, vm 102 on pve1 HA, vm 200 on pve2 stopped, vm 300 on pve3 HA, vm 301 on pve3 stopped, ct 302 on pve3 HA
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","102":"shutdown","302":"shutdown","all":"migrate"}},"new_kernel":"try","deactivate_rebalance":true,"on_repository_change":"continue","attempts":{"refresh":3,"fetch":3,"guest":4,"upgrade":1,"reboot":1,"other":4},"nodes":{"pve3":{}},"timer":"approved-plans"}
# started by the timer, with an approval
# swarm: apt lock, failing postinst, flapping, guest appears, guest lock, guest moved, guest refuses, lists locked, next boot, slow boot, every 120 s; 0 % of the calls fail; after a step: power cycle, ceph rebalances, client work, alert, lists refreshed, manual shutdown; after a pause: timer, repository moves, guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 82000016
name: prod
crs: ha=dynamic,ha-auto-rebalance=1
ha:
  rules:
    - services:
        - vm:102
      nodes:
        - pve3
      affinity: negative
      strict: false
    - services:
        - ct:302
      nodes:
        - pve2
      affinity: negative
      strict: true
nodes:
  pve1:
    pve: 9
    memory: 64GiB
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
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
    loader: grub
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    grub-on: /dev/sda2
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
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
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    grub-on: /dev/sda2
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1858610394
    on-boot: true
    status: running
    storage: nas
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 5215477136
    on-boot: true
    status: stopped
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 6673743201
    on-boot: true
    status: running
    ha: {}
    storage: nas
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 9520861584
    on-boot: true
    status: stopped
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1240922444
    on-boot: true
    status: running
    ha: {}
    shutdown-time: 360000ms
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 6565856723
    on-boot: true
    status: stopped
  "302":
    kind: lxc
    name: guest302
    on: pve3
    memory: 1076463203
    on-boot: true
    status: running
    ha: {}
storages:
  nas:
    type: nfs
    served-by: 302
trigger: timer
approved: stored
config:
  drain: auto
  reboot: when-needed
  return_guests: false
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
      "100": shutdown
      "102": shutdown
      "302": shutdown
      all: migrate
  new_kernel: try
  deactivate_rebalance: true
  on_repository_change: continue
  attempts:
    refresh: 3
    fetch: 3
    guest: 4
    upgrade: 1
    reboot: 1
    other: 4
  nodes:
    pve3: {}
  timer: approved-plans
chance:
  kinds:
    - apt lock
    - failing postinst
    - flapping
    - guest appears
    - guest lock
    - guest moved
    - guest refuses
    - lists locked
    - next boot
    - slow boot
  every: 120000ms
  calls-fail: 0
  after:
    step:
      - power cycle
      - ceph rebalances
      - client work
      - alert
      - lists refreshed
      - manual shutdown
    warning: []
    pause:
      - timer
      - repository moves
      - guest repository moves
  timer: true
  starts-over: true
expect:
  run: finished
