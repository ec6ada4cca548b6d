# Seed 87000484
# nodes: pve1 (4 packages, a kernel), pve2 (nothing pending), pve3 (nothing pending), pve4 (nothing pending), pve5 (9 packages), pve6 (nothing pending); proxroll on pve3
# guests: ct 300 on pve3 HA, vm 301 on pve3 stopped HA, vm 302 on pve3 HA, ct 400 on pve4 HA, vm 401 on pve4 deaf, ct 402 on pve4, ct 500 on pve5 HA, vm 501 on pve5, ct 880 on pve1 local, ct 881 on pve3 local
# quorum: {}
# config: {"drain":"auto","reboot":"always","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"880":"shutdown","881":"shutdown","all":"migrate"},"patch":{"880":{"name":"media880","snapshot":false,"backup":"dumps"},"881":{"name":"media881","snapshot":"if-possible","backup":"dumps"}}},"deactivate_rebalance":true,"repair_dpkg":"never","attempts":{"refresh":2,"fetch":2,"guest":2,"upgrade":3,"reboot":2,"other":1},"timer":"approved-plans"}
# swarm: disk full, flapping, guest deleted, guest lock, kernel error, lists locked, old kernel, person, power off, repository moves, every 1800 s; 0 % of the calls fail; snapshots fail; after a step: pause, alert, repository moves, version rejected; after a warning: pause; after a pause: guest repository moves; after a handover: cancel, pause
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 87000484
name: prod
crs: ha=dynamic,ha-auto-rebalance=1
ha:
  rules:
    - services:
        - vm:301
      nodes:
        - pve6
      affinity: negative
      strict: false
    - services:
        - vm:302
      nodes:
        - pve1
      affinity: negative
      strict: false
    - services:
        - ct:400
      nodes:
        - pve3
      affinity: negative
      strict: true
nodes:
  pve1:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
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
    new-kernel: 6.17.4-2-pve
    redundant-storage:
      - drbd
    resync-time: 720000ms
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    redundant-storage:
      - drbd
    resync-time: 240000ms
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    redundant-storage:
      - drbd
    resync-time: 720000ms
  pve4:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    redundant-storage:
      - drbd
    resync-time: 720000ms
  pve5:
    pve: 9
    memory: 64GiB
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
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    redundant-storage:
      - drbd
    resync-time: 720000ms
  pve6:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    redundant-storage:
      - drbd
    resync-time: 240000ms
guests:
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 2559663809
    on-boot: true
    status: running
    ha: {}
    shutdown-time: 480000ms
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 5401179264
    on-boot: true
    status: stopped
    ha: {}
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 2892193264
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      answers-after: 120000ms
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 2056236384
    on-boot: true
    status: running
    ha: {}
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 1782398778
    on-boot: true
    status: running
    shutdown-time: never
    config:
      agent: "1"
    inside:
      answers-after: 300000ms
  "402":
    kind: lxc
    name: guest402
    on: pve4
    memory: 1888397379
    on-boot: true
    status: running
  "500":
    kind: lxc
    name: guest500
    on: pve5
    memory: 1970854362
    on-boot: true
    status: running
    ha: {}
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 9420401680
    on-boot: true
    status: running
  "880":
    kind: lxc
    name: media880
    on: pve1
    on-boot: true
    memory: 512MiB
    inside:
      pending:
        - name: curl
          from: 8.14.1-2
          to: 8.14.1-2+deb13u1
          origin: Debian-Security:13/stable-security
      services:
        - nginx.service
        - unbound.service
    storage: local
    config:
      mp0: /srv/media,mp=/media
    backup:
      storage: shared
    other-backups:
      - storage: dumps
        age: 216000000ms
      - storage: dumps
        age: 720000000ms
        notes: before the updates of proxroll run 20260104-0400-7a1c
        protected: true
    backup-time: 300000ms
  "881":
    kind: lxc
    name: media881
    on: pve3
    on-boot: true
    memory: 512MiB
    inside:
      pending:
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
        - name: curl
          from: 8.14.1-2
          to: 8.14.1-2+deb13u1
          origin: Debian-Security:13/stable-security
      services:
        - nginx.service
    storage: local
    config:
      mp0: /srv/media,mp=/media
    backup:
      storage: shared
    other-backups:
      - storage: dumps
        age: 7200000ms
      - storage: dumps
        age: 720000000ms
        notes: nightly
        protected: false
    backup-time: 300000ms
storages:
  dumps:
    type: nfs
    content: backup
    prune-backups: keep-last=1
  subvols:
    type: lvmthin
    content: rootdir
config:
  drain: auto
  reboot: always
  return_guests: true
  limits:
    moves_at_once: 2
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "880": shutdown
      "881": shutdown
      all: migrate
    patch:
      "880":
        name: media880
        snapshot: false
        backup: dumps
      "881":
        name: media881
        snapshot: if-possible
        backup: dumps
  deactivate_rebalance: true
  repair_dpkg: never
  attempts:
    refresh: 2
    fetch: 2
    guest: 2
    upgrade: 3
    reboot: 2
    other: 1
  timer: approved-plans
do:
  - when: +34s after backup of guest 880 begins
    node: pve1
    does: power-cycles
chance:
  kinds:
    - disk full
    - flapping
    - guest deleted
    - guest lock
    - kernel error
    - lists locked
    - old kernel
    - person
    - power off
    - repository moves
  every: 1800000ms
  calls-fail: 0
  snapshots-fail: true
  takes-rollbacks: true
  after:
    step:
      - pause
      - alert
      - repository moves
      - version rejected
    warning:
      - pause
    pause:
      - guest repository moves
    handover:
      - cancel
      - pause
  timer: true
  starts-over: false
expect:
  run: finished
