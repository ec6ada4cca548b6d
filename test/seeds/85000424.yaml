# Seed 85000424
# nodes: pve1 (5 packages, OSDs 0 1), pve2 (5 packages, OSDs 2 3), pve3 (5 packages, OSDs 4 5); proxroll on pve3; Ceph: {"managers":["pve2","pve3"],"rebalancingMs":600000,"checks":{"POOL_NO_REDUNDANCY":{"severity":"HEALTH_WARN"}}}
# guests: vm 100 on pve1, ct 101 on pve1, vm 200 on pve2 deaf, vm 300 on pve3
# quorum: {}
# config: {"drain":"always","reboot":"never","return_guests":true,"limits":{"moves_at_once":1,"replica_age_minutes":60},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"200":"shutdown","all":"shutdown"}},"new_kernel":"try-or-block","attempts":{"refresh":3,"fetch":3,"guest":3,"upgrade":1,"reboot":1,"other":3},"harmless_ceph_checks":["POOL_NO_REDUNDANCY"],"new_kernel_series_days":0}
# started by the timer, without an approval
# swarm: clock, guest moved, power cycle, slow boot, every 480 s; 0.2 % of the calls fail; away for 8 h after a snapshot; snapshots fail; after a step: pause, power cycle, client work, alertmanager down, guest repository moves, patched node gets worse; after a warning: pause; after a pause: guest repository moves; after a handover: pause, power cycle
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 85000424
name: prod
ceph:
  managers:
    - pve2
    - pve3
  rebalancing-time: 600000ms
  checks:
    POOL_NO_REDUNDANCY:
      severity: HEALTH_WARN
max-workers: 4
routes:
  - through: 200
    to: 198.51.100.5
nodes:
  pve1:
    pve: 9
    memory: 128GiB
    osds:
      - 0
      - 1
    pending:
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
    grub-on: /dev/sda2
  pve2:
    pve: 9
    memory: 128GiB
    osds:
      - 2
      - 3
    pending:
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed-after-boot:
      - libc6
  pve3:
    pve: 9
    memory: 128GiB
    osds:
      - 4
      - 5
    pending:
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface nic0 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports nic0
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 17630057445
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve2:
        age: 4440000ms
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 8457643568
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve3:
        age: 3540000ms
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 27190853749
    on-boot: true
    status: running
    shutdown-time: never
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 3896791701
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve2:
        age: 660000ms
storages:
  tank:
    type: zfspool
    content: images,rootdir
  remote:
    type: nfs
    server: 198.51.100.5
trigger: timer
config:
  drain: always
  reboot: never
  return_guests: true
  limits:
    moves_at_once: 1
    replica_age_minutes: 60
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "200": shutdown
      all: shutdown
  new_kernel: try-or-block
  attempts:
    refresh: 3
    fetch: 3
    guest: 3
    upgrade: 1
    reboot: 1
    other: 3
  harmless_ceph_checks:
    - POOL_NO_REDUNDANCY
  new_kernel_series_days: 0
chance:
  kinds:
    - clock
    - guest moved
    - power cycle
    - slow boot
  every: 480000ms
  calls-fail: 0.002
  snapshots-fail: true
  absence: 28800000ms
  after:
    step:
      - pause
      - power cycle
      - client work
      - alertmanager down
      - guest repository moves
      - patched node gets worse
    warning:
      - pause
    pause:
      - guest repository moves
    handover:
      - pause
      - power cycle
  timer: true
  starts-over: true
expect:
  run: finished
