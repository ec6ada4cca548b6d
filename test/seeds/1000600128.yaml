# Seed 1000600128
# nodes: pve1 (9 packages, OSDs 0 1), pve2 (9 packages, a kernel, OSDs 2 3), pve3 (nothing pending, OSDs 4 5), pve4 (5 packages, a kernel, OSDs 6 7); proxroll on pve4; Ceph: {"monitors":["pve2","pve3","pve4"],"managers":["pve4","pve2"],"mds":["pve4","pve2"],"rebalancingMs":900000}
# guests: ct 100 on pve1 local, vm 101 on pve1, vm 102 on pve1, vm 200 on pve2, vm 300 on pve3, vm 301 on pve3, vm 400 on pve4
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1,"guests_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"default":"migrate","by_vmid":{"100":"shutdown"}},"new_kernel":"try-or-block","new_kernel_series_days":60,"nodes":{"pve2":{"reboot":"always","receive_guests":false}},"timer":"approved-plans"}
# started by the timer, with an approval
# targets: node:pve4, node:pve3
# swarm: backup, boots without guests, guest appears, guest deleted, guest lock, every 120 s; 2 % of the calls fail; after a step: power cycle, ceph rebalances, long backup, client work, alert, alertmanager down, guest repository moves, patched node gets worse; after a warning: alert; after a pause: repository moves, version rejected; after a handover: pause, power cycle
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 1000600128
name: prod
ceph:
  monitors:
    - pve2
    - pve3
    - pve4
  managers:
    - pve4
    - pve2
  mds:
    - pve4
    - pve2
  rebalancing-time: 900000ms
nodes:
  pve1:
    pve: 9
    memory: 128GiB
    osds:
      - 0
      - 1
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
  pve2:
    pve: 9
    memory: 128GiB
    osds:
      - 2
      - 3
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
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    new-series: 7.0.14-30-pve
  pve3:
    pve: 9
    memory: 128GiB
    osds:
      - 4
      - 5
    pending: []
    grub-on: /dev/sda2
  pve4:
    pve: 9
    memory: 128GiB
    osds:
      - 6
      - 7
    pending:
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    new-series: 7.0.14-30-pve
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 13213510688
    on-boot: true
    status: running
    storage: local
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 1827267864
    on-boot: true
    status: running
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 36160491466
    on-boot: true
    status: running
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 19154221077
    on-boot: true
    status: running
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 20168172208
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      answers-after: 60000ms
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 12611976394
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      answers-after: 1800000ms
trigger: timer
approved: stored
targets:
  - node:pve4
  - node:pve3
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
    guests_at_once: 1
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    default: migrate
    by_vmid:
      "100": shutdown
  new_kernel: try-or-block
  new_kernel_series_days: 60
  nodes:
    pve2:
      reboot: always
      receive_guests: false
  timer: approved-plans
do:
  - when: plan approved
    apt: repository-moves
    on:
      - pve1
      - pve2
      - pve3
      - pve4
    packages:
      - name: libpve-common-perl
        to: 9.1.1+1
      - name: libpve-storage-perl
        to: 9.1.0+1
      - name: tzdata
        to: 2099a-1
    drops-older: true
  - when: plan approved
    apt: repository-moves
    on:
      - vm 301 (guest301)
    packages:
      - name: tzdata
        to: 2099a-1
  - when: plan approved
    apt: repository-moves
    on:
      - vm 400 (guest400)
    packages:
      - name: tzdata
        to: 2099a-1
  - when: plan approved
    guest: 890
    appears-on: pve4
    memory: 512MiB
  - when: plan approved
    guest: 300
    does: is-deleted
chance:
  kinds:
    - backup
    - boots without guests
    - guest appears
    - guest deleted
    - guest lock
  every: 120000ms
  calls-fail: 0.02
  takes-rollbacks: true
  after:
    step:
      - power cycle
      - ceph rebalances
      - long backup
      - client work
      - alert
      - alertmanager down
      - guest repository moves
      - patched node gets worse
    warning:
      - alert
    pause:
      - repository moves
      - version rejected
    handover:
      - pause
      - power cycle
  timer: true
  starts-over: false
  edits: guest-policy
expect:
  run: finished
