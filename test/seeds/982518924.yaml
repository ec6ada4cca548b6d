# Seed 982518924
# nodes: pve1 (12 packages, a kernel, OSDs 0 1), pve2 (12 packages, a kernel, OSDs 2 3), pve3 (nothing pending, OSDs 4 5); proxroll on pve2; Ceph: {"managers":["pve2","pve1"],"mds":["pve2","pve1"],"rebalancingMs":540000}
# guests: vm 100 on pve1, vm 200 on pve2 deaf, vm 201 on pve2, ct 202 on pve2, vm 300 on pve3, vm 301 on pve3, vm 302 on pve3
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"replica_age_minutes":30},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"202":"shutdown","all":"migrate"},"patch":{"202":{"name":"guest202","snapshot":true}}},"nodes":{"pve2":{"patch":false},"pve1":{"reboot":"when-needed","upgrade":"security"}},"repair_dpkg":"never","windows":["sun 04:00-04:49","sun 05:15-05:50","daily 07:00-02:00"],"time_zone":"UTC","after_first_node":"wait","hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"]}
# drains pve3
# swarm: backup, ceph rebalances, clock, guest deleted, guest lock, lists locked, qdevice, every 45 s; 0 % of the calls fail; away for 168 h after a snapshot; restarts do damage; after a step: ceph rebalances, alert, alertmanager down, lists refreshed, maintenance ended; after a pause: guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 982518924
name: prod
kernel-noise: true
ceph:
  managers:
    - pve2
    - pve1
  mds:
    - pve2
    - pve1
  rebalancing-time: 540000ms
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
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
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
    redundant-storage:
      - nvme
    resync-time: 720000ms
    storage-room:
      tight:
        total: 40GiB
        free: 3GiB
    thin-profile-threshold:
      tight: 90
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
    redundant-storage:
      - nvme
    resync-time: 60000ms
    storage-room:
      tight:
        total: 40GiB
        free: 3GiB
  pve3:
    pve: 9
    memory: 128GiB
    osds:
      - 4
      - 5
    pending: []
    redundant-storage:
      - nvme
    resync-time: 60000ms
    storage-room:
      tight:
        total: 40GiB
        free: 9GiB
    thin-profile-threshold:
      tight: 80
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 10264879594
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu100
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 9465766535
    on-boot: true
    status: running
    shutdown-time: never
    config:
      uid: uuuuuuuuuuuuuuuuu200
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 9623139388
    on-boot: true
    status: running
  "202":
    kind: lxc
    name: guest202
    on: pve2
    memory: 7013307271
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: gitlab-runner
          from: 18.1.0-1
          to: 18.2.0-1
          bytes: 20971520
      services:
        - nginx.service
      failing:
        - gitlab-runner
    storage: tight
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 12955450993
    on-boot: true
    status: running
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 12830352657
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu301
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu302
storages:
  tank:
    type: zfspool
    content: images,rootdir
  tight:
    type: zfspool
    content: images,rootdir
drain: pve3
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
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
      "202": shutdown
      all: migrate
    patch:
      "202":
        name: guest202
        snapshot: true
  nodes:
    pve2:
      patch: false
    pve1:
      reboot: when-needed
      upgrade: security
  repair_dpkg: never
  windows:
    - sun 04:00-04:49
    - sun 05:15-05:50
    - daily 07:00-02:00
  time_zone: UTC
  after_first_node: wait
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
do:
  - when: +1m after run drained
    person: lets-timer-start
  - when: +2m after run drained
    person: resumes
  - when: +10m after run drained
    person: undrains
    node: pve3
chance:
  kinds:
    - backup
    - ceph rebalances
    - clock
    - guest deleted
    - guest lock
    - lists locked
    - qdevice
  every: 45000ms
  calls-fail: 0
  restarts-damage: true
  takes-rollbacks: true
  absence: 604800000ms
  after:
    step:
      - ceph rebalances
      - alert
      - alertmanager down
      - lists refreshed
      - maintenance ended
    warning: []
    pause:
      - guest repository moves
    handover: []
  timer: true
  starts-over: false
  accepts-plans: true
expect:
  run: finished
