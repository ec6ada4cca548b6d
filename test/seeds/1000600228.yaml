# Seed 1000600228
# nodes: pve1 (nothing pending, OSDs 0 1), pve2 (8 packages, a kernel, OSDs 2 3), pve3 (4 packages, OSDs 4 5), pve4 (6 packages, OSDs 6 7), pve5 (5 packages, OSDs 8 9); proxroll on pve4; Ceph: {"monitors":["pve3","pve4","pve5"],"mds":["pve1","pve3"],"checks":{"POOL_NO_REDUNDANCY":{"severity":"HEALTH_WARN"}}}
# guests: ct 200 on pve2 HA, ct 201 on pve2, ct 202 on pve2 local, vm 300 on pve3
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1,"moves_per_target":2,"memory_reserve_percent":0,"failed_nodes":1,"extra_moves":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"shutdown","pool:lab":"shutdown","tag:red":"shutdown","guest202":"migrate-or-shutdown"},"patch":{"201":{"name":"guest201","update":"update"},"type:ct":{"snapshot":false},"type:vm":true,"pool:lab":{"snapshot":true},"tag:red":false,"guest200":{}},"canaries":{"201":"guest201"}},"new_kernel":"boot","reboot_by":"auto","kernel_errors":"warn","windows":["sun 04:00-04:32","sun 05:15-06:01","daily 07:00-02:00"],"time_zone":"UTC","harmless_ceph_checks":["POOL_NO_REDUNDANCY"],"timer":"approved-plans"}
# targets: node:pve5, node:pve2
# swarm: ceph rebalances, guest deleted, new kernel hangs, every 480 s; 0 % of the calls fail; away for 168 h after a snapshot; after a step: client work, alert, guest stopped, manual shutdown, maintenance ended; after a warning: client work; after a pause: timer; after a handover: pause
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 1000600228
name: prod
ceph:
  monitors:
    - pve3
    - pve4
    - pve5
  mds:
    - pve1
    - pve3
  checks:
    POOL_NO_REDUNDANCY:
      severity: HEALTH_WARN
ha:
  rules:
    - services:
        - ct:200
      nodes:
        - pve4
      affinity: negative
      strict: false
nodes:
  pve1:
    pve: 9
    memory: 32GiB
    osds:
      - 0
      - 1
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    redundant-storage:
      - nvme
    resync-time: 720000ms
    pending: []
  pve2:
    pve: 9
    memory: 32GiB
    osds:
      - 2
      - 3
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
      libpve-common-perl: 9.1.1
      pve-container: 6.0.18
      pve-qemu-kvm: 10.1.2-4
      qemu-server: 9.1.1
    zfs: healthy
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    redundant-storage:
      - nvme
    resync-time: 720000ms
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: ceph-common
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mon
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mgr
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-osd
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mds
        from: 19.2.3-pve1
        to: 19.2.4-pve1
    new-kernel: 6.17.4-2-pve
  pve3:
    pve: 9
    memory: 32GiB
    osds:
      - 4
      - 5
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: lost
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    redundant-storage:
      - nvme
    resync-time: 720000ms
    pending:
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
  pve4:
    pve: 9
    memory: 32GiB
    osds:
      - 6
      - 7
    grub-on: /dev/mapper/pve-root
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: lost
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    redundant-storage:
      - nvme
    resync-time: 720000ms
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
  pve5:
    pve: 9
    memory: 32GiB
    osds:
      - 8
      - 9
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    redundant-storage:
      - nvme
    resync-time: 240000ms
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
guests:
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 1828469385
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      address: 10.97.0.54
      pending: []
      services:
        - unbound.service
      update-command:
        exit-code: 1
    tags:
      - red
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 2382132998
    on-boot: true
    status: running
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
        - name: libxml2
          from: 2.12.7-1
          to: 2.12.7-2
          origin: Debian:13.2/stable
          changelog: unreachable
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - unbound.service
      update-command:
        for: 7200000ms
    tags: []
  "202":
    kind: lxc
    name: guest202
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    storage: local
    tags: []
    pool: lab
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    tags: []
    pool: prod
targets:
  - node:pve5
  - node:pve2
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
    moves_per_target: 2
    memory_reserve_percent: 0
    failed_nodes: 1
    extra_moves: 1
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
      pool:lab: shutdown
      tag:red: shutdown
      guest202: migrate-or-shutdown
    patch:
      "201":
        name: guest201
        update: update
      type:ct:
        snapshot: false
      type:vm: true
      pool:lab:
        snapshot: true
      tag:red: false
      guest200: {}
    canaries:
      "201": guest201
  new_kernel: boot
  reboot_by: auto
  kernel_errors: warn
  windows:
    - sun 04:00-04:32
    - sun 05:15-06:01
    - daily 07:00-02:00
  time_zone: UTC
  harmless_ceph_checks:
    - POOL_NO_REDUNDANCY
  timer: approved-plans
do:
  - when: pve/pve2/rejoin done
    node: pve2
    cannot-start:
      - 200
      - 201
      - 202
chance:
  kinds:
    - ceph rebalances
    - guest deleted
    - new kernel hangs
  every: 480000ms
  calls-fail: 0
  absence: 604800000ms
  after:
    step:
      - client work
      - alert
      - guest stopped
      - manual shutdown
      - maintenance ended
    warning:
      - client work
    pause:
      - timer
    handover:
      - pause
  timer: true
  starts-over: true
  accepts-plans: true
  resumes-now: true
expect:
  run: finished
