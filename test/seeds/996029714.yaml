# Seed 996029714
# nodes: pve1 (7 packages), pve2 (nothing pending), pve3 (7 packages, a kernel), pve4 (8 packages); proxroll on pve1
# guests: vm 100 on pve1, vm 200 on pve2, ct 201 on pve2, ct 202 on pve2, vm 300 on pve3, vm 400 on pve4, ct 401 on pve4, ct 402 on pve4
# quorum: {"qdevice":{}}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2,"replica_age_minutes":180,"extra_moves":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"},"patch":{}},"new_kernel":"try","clean_up":"autoremove","machines":{"backup":{"kind":"pbs","vmid":402,"name":"guest402"}},"hooks":{"guests":{"for":"guests","before":"/usr/local/sbin/before-guests","after":"/usr/local/sbin/after-guests"}}}
# swarm: apt lock, clock, hang, kill, qdevice, storage, every 45 s; 0 % of the calls fail; away for 168 h after a snapshot; snapshots fail; after a step: ceph rebalances, client work, alert; after a pause: timer, repository moves; after a handover: kill
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 996029714
name: prod
kernel-noise: true
quorum:
  qdevice: {}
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    unused:
      - libunused1
    corosync-links: 2
    files:
      /usr/local/sbin/before-guests: |
        #!/bin/sh
        sleep 780
      /usr/local/sbin/after-guests: |
        #!/bin/sh
        sleep 20
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    esps:
      - 5C1A-93F0
    loader: grub
    unused:
      - libunused1
    corosync-links: 2
  pve3:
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
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    corosync-links: 2
  pve4:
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    grub-on: /dev/mapper/pve-root
    unused:
      - libunused1
    corosync-links: 2
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 2765539301
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve3:
        age: 1800000ms
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 5509768977
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve1:
        age: 1080000ms
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    shutdown-time: 360000ms
  "202":
    kind: lxc
    name: guest202
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 11571061104
    on-boot: true
    status: running
    shutdown-time: 420000ms
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 5528959072
    on-boot: true
    status: running
    shutdown-time: 300000ms
  "401":
    kind: lxc
    name: guest401
    on: pve4
    memory: 6798132279
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve3:
        age: 4440000ms
  "402":
    kind: lxc
    name: guest402
    on: pve4
    memory: 1145813541
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: proxmox-backup-server
          from: 4.0.20-1
          to: 4.1.0-1
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: type=read-only,message=disk is away
      work: []
storages:
  nightly:
    type: pbs
    server: 10.98.1.146
  tank:
    type: zfspool
    content: images,rootdir
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 2
    replica_age_minutes: 180
    extra_moves: 2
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
    patch: {}
  new_kernel: try
  clean_up: autoremove
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 402
      name: guest402
  hooks:
    guests:
      for: guests
      before: /usr/local/sbin/before-guests
      after: /usr/local/sbin/after-guests
chance:
  kinds:
    - apt lock
    - clock
    - hang
    - kill
    - qdevice
    - storage
  every: 45000ms
  calls-fail: 0
  snapshots-fail: true
  absence: 604800000ms
  after:
    step:
      - ceph rebalances
      - client work
      - alert
    warning: []
    pause:
      - timer
      - repository moves
    handover:
      - kill
  timer: true
  starts-over: false
expect:
  run: finished
