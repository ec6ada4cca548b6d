# Seed 1000500123
# nodes: pve1 (13 packages, a kernel), pve2 (11 packages, a kernel), pve3 (12 packages, a kernel); proxroll on pve1
# guests: ct 100 on pve1, ct 101 on pve1, vm 300 on pve3
# quorum: {}
# config: {"drain":"always","reboot":"never","return_guests":true,"limits":{"moves_at_once":3,"guests_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","all":"migrate","tag:odd":"migrate-with-disks"},"patch":{"100":{"name":"guest100","snapshot":false,"update":"update"},"101":{"name":"guest101","snapshot":true}}},"new_kernel":"boot","clean_up":"none","windows":["sun 05:00-05:42","sun 06:15-06:50","daily 08:00-03:00"],"time_zone":"Europe/Berlin","after_first_node":"wait-for-new-kernel","new_kernel_series_days":60,"nodes":{"pve2":{"reboot":"never","upgrade":"security"}}}
# started by the timer, without an approval
# swarm: boots without guests, guest moved, guest refuses, kill, person, every 1800 s; 0 % of the calls fail; away for 1 h after a snapshot; snapshots fail; after a step: pause, client work, alert, alertmanager down; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 1000500123
name: prod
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: lxc-pve
        to: 7.0.0-1
        bytes: 1900000
      - name: pve-container
        to: 6.1.28
        bytes: 180000
      - name: pve-ha-manager
        to: 5.2.8
        bytes: 110000
      - name: pve-manager
        to: 9.3.1
        bytes: 4700000
        needs:
          - multipath-tools
          - nvme-cli
      - name: pve-qemu-kvm
        to: 11.1.3-1
        bytes: 34000000
      - name: qemu-server
        to: 9.2.24
        bytes: 430000
      - name: multipath-tools
        to: 0.11.1-2
        bytes: 400000
      - name: nvme-cli
        to: 2.13-2
        bytes: 800000
    new-kernel: 7.0.14-30-pve
    grub-on: /dev/sda2
    unused:
      - libunused1
    held:
      - libpve-storage-perl
    new-series: 7.0.14-30-pve
  pve2:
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: lxc-pve
        to: 7.0.0-1
        bytes: 1900000
      - name: pve-container
        to: 6.1.28
        bytes: 180000
      - name: pve-ha-manager
        to: 5.2.8
        bytes: 110000
      - name: pve-manager
        to: 9.3.1
        bytes: 4700000
        needs:
          - multipath-tools
          - nvme-cli
      - name: pve-qemu-kvm
        to: 11.1.3-1
        bytes: 34000000
      - name: qemu-server
        to: 9.2.24
        bytes: 430000
      - name: multipath-tools
        to: 0.11.1-2
        bytes: 400000
      - name: nvme-cli
        to: 2.13-2
        bytes: 800000
    new-kernel: 7.0.14-30-pve
    grub-on: /dev/sda2
    unused:
      - libunused1
    new-series: 7.0.14-30-pve
  pve3:
    pve: 9
    memory: 128GiB
    osds: []
    pending:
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: lxc-pve
        to: 7.0.0-1
        bytes: 1900000
      - name: pve-container
        to: 6.1.28
        bytes: 180000
      - name: pve-ha-manager
        to: 5.2.8
        bytes: 110000
      - name: pve-manager
        to: 9.3.1
        bytes: 4700000
        needs:
          - multipath-tools
          - nvme-cli
      - name: pve-qemu-kvm
        to: 11.1.3-1
        bytes: 34000000
      - name: qemu-server
        to: 9.2.24
        bytes: 430000
      - name: multipath-tools
        to: 0.11.1-2
        bytes: 400000
      - name: nvme-cli
        to: 2.13-2
        bytes: 800000
    new-kernel: 7.0.14-30-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    unused:
      - libunused1
    new-series: 7.0.14-30-pve
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 15323098965
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu100
      agent: "1"
    tags:
      - odd
    inside:
      pending:
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
      update-command:
        breaks:
          - cron.service
    storage: nas
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 21982869344
    on-boot: true
    status: running
    tags:
      - odd
    config:
      agent: "1"
    inside:
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
      update-command:
        breaks:
          - cron.service
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 27269026368
    on-boot: true
    status: running
storages:
  nas:
    type: nfs
    served-by: 101
trigger: timer
config:
  drain: always
  reboot: never
  return_guests: true
  limits:
    moves_at_once: 3
    guests_at_once: 2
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
      all: migrate
      tag:odd: migrate-with-disks
    patch:
      "100":
        name: guest100
        snapshot: false
        update: update
      "101":
        name: guest101
        snapshot: true
  new_kernel: boot
  clean_up: none
  windows:
    - sun 05:00-05:42
    - sun 06:15-06:50
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  after_first_node: wait-for-new-kernel
  new_kernel_series_days: 60
  nodes:
    pve2:
      reboot: never
      upgrade: security
chance:
  kinds:
    - boots without guests
    - guest moved
    - guest refuses
    - kill
    - person
  every: 1800000ms
  calls-fail: 0
  snapshots-fail: true
  rolls-back: kernel
  absence: 3600000ms
  after:
    step:
      - pause
      - client work
      - alert
      - alertmanager down
    warning: []
    pause:
      - repository moves
  timer: true
  starts-over: true
expect:
  run: finished
