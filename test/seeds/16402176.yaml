# Seed 16402176
# nodes: pve1 (5 packages, a kernel), pve2 (6 packages, a kernel), pve3 (8 packages, a kernel), pve4 (7 packages); proxroll on pve3
# guests: ct 300 on pve3 HA, vm 301 on pve3
# quorum: {"qdevice":{}}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1,"moves_per_target":2,"memory_reserve_percent":0,"failed_nodes":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate","pool:lab":"shutdown","tag:red":"migrate","tag:odd":"block"},"patch":{}},"machines":{"backup":{"kind":"pbs","vmid":300,"name":"guest300"}},"windows":["sun 04:00-04:56","sun 05:15-05:49","daily 07:00-02:00"],"time_zone":"UTC"}
# started by an operator with the plan that was shown
# targets: node:pve4, machine:backup, node:pve3, node:pve1
# swarm: backup, boots without storage, hang, hold, login, qdevice, every 45 s; 0.2 % of the calls fail; away for 3 h after a snapshot; after a step: long backup, client work, guest repository moves, version rejected; after a pause: version rejected
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 16402176
name: prod
quorum:
  qdevice: {}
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
    corosync-links: 2
    held:
      - proxmox-default-kernel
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
    corosync-links: 2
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
    new-kernel: 6.17.4-2-pve
    corosync-links: 2
  pve4:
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
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
      - name: pve-container
        to: 6.0.18
        bytes: 170000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    corosync-links: 2
    held:
      - openssh-server
guests:
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 12324095536
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: proxmox-backup-server
          from: 4.0.20-1
          to: 4.1.0-1
        - name: libssl3t64
          source: openssl
          from: 3.5.1-1
          to: 3.5.1-1+deb13u1
          origin: Debian-Security:13/stable-security
        - name: libexpat1
          source: expat
          from: 2.7.1-2
          to: 2.7.1-2+deb13u1
          origin: Debian:13.2/stable
          changelog:
            - CVE-2026-1111
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work: []
    tags: []
    pool: prod
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 3158874192
    on-boot: true
    status: running
    tags: []
storages:
  nightly:
    type: pbs
    server: 10.98.1.44
approved: shown
targets:
  - node:pve4
  - machine:backup
  - node:pve3
  - node:pve1
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
    moves_per_target: 2
    memory_reserve_percent: 0
    failed_nodes: 1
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
      pool:lab: shutdown
      tag:red: migrate
      tag:odd: block
    patch: {}
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 300
      name: guest300
  windows:
    - sun 04:00-04:56
    - sun 05:15-05:49
    - daily 07:00-02:00
  time_zone: UTC
do:
  - when: pve/pve1/rejoin done
    person: pins-previous-kernel
    node: pve1
chance:
  kinds:
    - backup
    - boots without storage
    - hang
    - hold
    - login
    - qdevice
  every: 45000ms
  calls-fail: 0.002
  absence: 10800000ms
  after:
    step:
      - long backup
      - client work
      - guest repository moves
      - version rejected
    warning: []
    pause:
      - version rejected
  timer: true
  starts-over: false
  accepts-plans: true
  edits: guest-hook
expect:
  run: finished
