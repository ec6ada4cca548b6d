# Seed 83000390
# nodes: pve1 (7 packages, a kernel), pve2 (6 packages, a kernel), pve3 (nothing pending), pve4 (7 packages, a kernel), pve5 (7 packages); proxroll on pve5
# guests: vm 100 on pve1 HA, vm 200 on pve2, vm 300 on pve3, ct 500 on pve5 HA, ct 501 on pve5 HA, vm 502 on pve5 stopped HA
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3,"replica_age_minutes":30},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate","tag:odd":"leave"},"patch":{"100":{"name":"guest100"},"501":{"name":"guest501"}}},"new_kernel":"try","deactivate_rebalance":true,"repair_dpkg":"never","attempts":{"refresh":4,"fetch":3,"guest":3,"upgrade":2,"reboot":2,"other":1},"machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"upgrade","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2"},"ssh":{"user":"admin"}}},"nodes":{"pve4":{"reboot":"never"}}}
# started by an operator with the plan that was shown
# swarm: apt lock, clock, disk full, repository moves, slow boot, storage, every 1800 s; 0 % of the calls fail; away for 8 h after a snapshot; restarts do damage; after a step: ceph rebalances, long backup, alert, guest started; after a warning: cancel; after a pause: repository moves, guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve5
seed: 83000390
name: prod
crs: ha=dynamic,ha-auto-rebalance=1
nodes:
  pve1:
    pve: 9
    memory: 32GiB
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
      - name: pve-ha-manager
        to: 5.0.8
        bytes: 90000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    kernels:
      - 6.14.11-5-pve
    corosync-links: 2
    redundant-storage:
      - nvme
    resync-time: 240000ms
  pve2:
    pve: 9
    memory: 32GiB
    osds: []
    pending:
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface nic0 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports nic0
    corosync-links: 2
    redundant-storage:
      - nvme
    resync-time: 240000ms
  pve3:
    pve: 9
    memory: 32GiB
    osds: []
    pending: []
    grub-on: /dev/sda2
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    reboot-required:
      - libc6
    corosync-links: 2
    redundant-storage:
      - nvme
    resync-time: 240000ms
  pve4:
    pve: 9
    memory: 32GiB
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
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    reboot-required:
      - libc6
    corosync-links: 2
    redundant-storage:
      - nvme
    resync-time: 240000ms
  pve5:
    pve: 9
    memory: 32GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    grub-on: /dev/sda2
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    reboot-required:
      - libc6
    corosync-links: 2
    redundant-storage:
      - nvme
    resync-time: 720000ms
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 9071928096
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      address: 10.97.0.53
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: libssl3t64
          source: openssl
          from: 3.5.1-1
          to: 3.5.1-1+deb13u1
          origin: Debian-Security:13/stable-security
        - name: apparmor
          from: 4.1.0-1
          to: 4.1.0-2
          origin: Debian:13.2/stable
          requests-reboot: true
      services:
        - unbound.service
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 3996028848
    on-boot: true
    status: running
    tags:
      - odd
    shutdown-time: 300000ms
    storage: tank
    disk: 8GiB
    replicas:
      pve4:
        age: 3720000ms
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    tags:
      - odd
    config:
      agent: "1"
    inside:
      answers-after: 300000ms
    shutdown-time: 300000ms
  "500":
    kind: lxc
    name: guest500
    on: pve5
    memory: 3778629399
    on-boot: true
    status: running
    ha: {}
  "501":
    kind: lxc
    name: guest501
    on: pve5
    memory: 3585324928
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      address: 10.97.0.54
      pending:
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - unbound.service
    shutdown-time: 240000ms
  "502":
    kind: qemu
    name: guest502
    on: pve5
    memory: 1GiB
    on-boot: true
    status: stopped
    ha: {}
    config:
      agent: "1"
    inside:
      answers-after: 60000ms
    shutdown-time: 420000ms
storages:
  tank:
    type: zfspool
    content: images,rootdir
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: B
        boot-time: 240000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: A
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 180000ms
        ignores-orders: 2
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: B
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 360000ms
        without-ssh: true
    cables:
      pve1:
        - 74:ac:b9:00:00:01
      pve2:
        - 74:ac:b9:00:00:02
      pve3:
        - 74:ac:b9:00:00:02
      pve4:
        - 74:ac:b9:00:00:02
      pve5:
        - 74:ac:b9:00:00:02
approved: shown
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 3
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
      all: migrate
      tag:odd: leave
    patch:
      "100":
        snapshot: false
        name: guest100
      "501":
        snapshot: false
        name: guest501
  new_kernel: try
  deactivate_rebalance: true
  repair_dpkg: never
  attempts:
    refresh: 4
    fetch: 3
    guest: 3
    upgrade: 2
    reboot: 2
    other: 1
  machines:
    network:
      kind: unifi
      host: 192.0.2.1
      key:
        env: KEY
      action: upgrade
      devices:
        74:ac:b9:00:00:01: device0
        74:ac:b9:00:00:02: device1
        74:ac:b9:00:00:03: device2
      ssh:
        user: admin
  nodes:
    pve4:
      reboot: never
do:
  - when: start
    kernel: 6.17.4-2-pve
    regression: loses-link
    link: vmbr0
chance:
  kinds:
    - apt lock
    - clock
    - disk full
    - repository moves
    - slow boot
    - storage
  every: 1800000ms
  calls-fail: 0
  rolls-back: kernel-in-next-turn
  restarts-damage: true
  absence: 28800000ms
  after:
    step:
      - ceph rebalances
      - long backup
      - alert
      - guest started
    warning:
      - cancel
    pause:
      - repository moves
      - guest repository moves
    handover: []
  timer: true
  starts-over: false
expect:
  run: finished
