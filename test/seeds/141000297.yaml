# Seed 141000297
# nodes: pve1 (nothing pending), pve2 (nothing pending), pve3 (7 packages, a kernel); proxroll on pve2
# guests: vm 200 on pve2, ct 300 on pve3, ct 770 on pve2, ct 771 on pve2
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":2,"replica_age_minutes":30,"moves_per_target":4,"memory_reserve_percent":20,"failed_nodes":0},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate","tag:odd":"restart","shop":"shutdown","sorter":"shutdown"},"patch":{"type:ct":{"snapshot":true},"type:vm":false,"pool:prod":false,"pool:lab":{"snapshot":false},"tag:red":{"snapshot":true},"tag:patch":true,"tag:frozen":"never","shop":{"backup":"vault"}}},"new_kernel":"try-or-block","repair_dpkg":"always","machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"restart","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2"},"ssh":{"user":"admin"}}},"timer":"approved-plans"}
# swarm: archives locked, backup, flapping, guest refuses, new kernel hangs, storage, every 1800 s; 0 % of the calls fail; away for 3 h after a snapshot; snapshots fail; pools misbehave; restarts do damage; after a step: power cycle, ceph rebalances, client work, alert, guest started, guest repository moves; after a pause: repository moves; after a handover: cancel, pause
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 141000297
name: prod
kernel-noise: true
nodes:
  pve1:
    pve: 9
    memory: 32GiB
    osds: []
    pending: []
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
  pve2:
    pve: 9
    memory: 32GiB
    osds: []
    pending: []
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
  pve3:
    pve: 9
    memory: 32GiB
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
guests:
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 8951123216
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: libxml2
          from: 2.12.7-1
          to: 2.12.7-2
          origin: Debian:13.2/stable
          changelog: unreachable
      services:
        - nginx.service
        - unbound.service
      failing:
        - nginx
    tags:
      - frozen
      - blue
    storage: tank
    disk: 8GiB
    replicas:
      pve3:
        age: 1560000ms
    pool: prod
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 9399105437
    on-boot: true
    status: running
    tags:
      - odd
      - frozen
    config:
      agent: "1"
    inside:
      pending:
        - name: libxml2
          from: 2.12.7-1
          to: 2.12.7-2
          origin: Debian:13.2/stable
          changelog: unreachable
        - name: apparmor
          from: 4.1.0-1
          to: 4.1.0-2
          origin: Debian:13.2/stable
          requests-reboot: true
      services:
        - nginx.service
      loses-services:
        - nginx.service
  "770":
    on: pve2
    storage: pool
    on-boot: true
    memory: 512MiB
    kind: lxc
    name: shop
    config:
      mp0: pool:vm-770-disk-1,mp=/data,backup=0,size=4G
    inside:
      services:
        - nginx.service
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
          origin: Debian-Security:13/stable-security
      failing:
        - nginx
    tags:
      - blue
  "771":
    on: pve2
    storage: pool
    on-boot: true
    memory: 512MiB
    kind: lxc
    name: sorter
    status: running
    config:
      mp0: pool:vm-770-disk-1,mp=/data,size=4G
    tags: []
    pool: prod
storages:
  tank:
    type: zfspool
    content: images,rootdir
  pool:
    type: lvmthin
    content: images,rootdir
  vault:
    type: nfs
    content: backup
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: C
        newer: 7.2.120.16300
        boot-time: 300000ms
        never-returns: true
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: A
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 120000ms
      74:ac:b9:00:00:03:
        type: usw
        name: net2
        model: A
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 300000ms
        loses-answers: 1
    cables:
      pve1:
        - 74:ac:b9:00:00:03
      pve2:
        - 74:ac:b9:00:00:02
      pve3:
        - 74:ac:b9:00:00:02
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: false
  limits:
    moves_at_once: 2
    replica_age_minutes: 30
    moves_per_target: 4
    memory_reserve_percent: 20
    failed_nodes: 0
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
      tag:odd: restart
      shop: shutdown
      sorter: shutdown
    patch:
      type:ct:
        snapshot: true
      type:vm: false
      pool:prod: false
      pool:lab:
        snapshot: false
      tag:red:
        snapshot: true
      tag:patch: true
      tag:frozen: never
      shop:
        backup: vault
  new_kernel: try-or-block
  repair_dpkg: always
  machines:
    network:
      kind: unifi
      host: 192.0.2.1
      key:
        env: KEY
      action: restart
      devices:
        74:ac:b9:00:00:01: device0
        74:ac:b9:00:00:02: device1
        74:ac:b9:00:00:03: device2
      ssh:
        user: admin
  timer: approved-plans
chance:
  kinds:
    - archives locked
    - backup
    - flapping
    - guest refuses
    - new kernel hangs
    - storage
  every: 1800000ms
  calls-fail: 0
  snapshots-fail: true
  restarts-damage: true
  takes-rollbacks: true
  pools-misbehave: true
  absence: 10800000ms
  after:
    step:
      - power cycle
      - ceph rebalances
      - client work
      - alert
      - guest started
      - guest repository moves
    warning: []
    pause:
      - repository moves
    handover:
      - cancel
      - pause
  timer: true
  starts-over: false
expect:
  run: finished
