# Seed 9100702
# nodes: pve1 (5 packages, OSDs 0 1), pve2 (5 packages, OSDs 2 3), pve3 (5 packages, OSDs 4 5), pve4 (5 packages, OSDs 6 7); proxroll on pve1; Ceph: {"checks":{"POOL_NO_REDUNDANCY":{"severity":"HEALTH_WARN"}}}
# guests: ct 100 on pve1 HA, vm 101 on pve1 local, vm 300 on pve3, vm 301 on pve3, vm 302 on pve3 HA, vm 400 on pve4 deaf
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"101":"leave","all":"migrate","tag:odd":"block"}},"reboot_by":"quick","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"upgrade","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2"},"ssh":{"user":"admin"}}},"windows":["sat 22:00-04:32","sun 05:15-06:10","daily 07:00-02:00"],"time_zone":"UTC","nodes":{"pve2":{"reboot_by":"normal"}},"harmless_ceph_checks":["POOL_NO_REDUNDANCY"]}
# swarm: boots without a link, ceph rebalances, clock, guest refuses, hang, kernel error, power off, qdevice, every 120 s; 2 % of the calls fail; after a step: client work; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 9100702
name: prod
ceph:
  checks:
    POOL_NO_REDUNDANCY:
      severity: HEALTH_WARN
nodes:
  pve1:
    pve: 8
    memory: 64GiB
    osds:
      - 0
      - 1
    pending:
      - name: ceph-common
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-mon
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-mgr
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-osd
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-mds
        from: 18.2.7-pve1
        to: 18.2.8-pve1
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
  pve2:
    pve: 8
    memory: 64GiB
    osds:
      - 2
      - 3
    pending:
      - name: ceph-common
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-mon
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-mgr
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-osd
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-mds
        from: 18.2.7-pve1
        to: 18.2.8-pve1
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: lost
  pve3:
    pve: 8
    memory: 64GiB
    osds:
      - 4
      - 5
    pending:
      - name: ceph-common
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-mon
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-mgr
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-osd
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-mds
        from: 18.2.7-pve1
        to: 18.2.8-pve1
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
  pve4:
    pve: 8
    memory: 64GiB
    osds:
      - 6
      - 7
    pending:
      - name: ceph-common
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-mon
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-mgr
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-osd
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-mds
        from: 18.2.7-pve1
        to: 18.2.8-pve1
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 1510511682
    on-boot: true
    status: running
    ha: {}
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 9108002520
    on-boot: true
    status: running
    storage: local
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 2016947388
    on-boot: true
    status: running
    tags:
      - odd
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 3405093280
    on-boot: true
    status: running
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 13804989888
    on-boot: true
    status: running
    shutdown-time: never
    tags:
      - odd
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending: []
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work: []
  192.0.2.6:
    name: media
    pending:
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
    services:
      - nginx.service
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: ugw
        name: net0
        model: A
        newer: 7.2.120.16300
        boot-time: 60000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: A
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 120000ms
        ignores-orders: 2
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: A
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 240000ms
        is-deaf: true
        without-ssh: true
    cables:
      pve1:
        - 74:ac:b9:00:00:01
      pve2:
        - 74:ac:b9:00:00:01
      pve3:
        - 74:ac:b9:00:00:01
      pve4:
        - 74:ac:b9:00:00:01
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "101": leave
      all: migrate
      tag:odd: block
  reboot_by: quick
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 0
    media:
      kind: linux
      host: 192.0.2.6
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
  windows:
    - sat 22:00-04:32
    - sun 05:15-06:10
    - daily 07:00-02:00
  time_zone: UTC
  nodes:
    pve2:
      reboot_by: normal
  harmless_ceph_checks:
    - POOL_NO_REDUNDANCY
do:
  - when: start
    person: ignores-windows
chance:
  kinds:
    - boots without a link
    - ceph rebalances
    - clock
    - guest refuses
    - hang
    - kernel error
    - power off
    - qdevice
  every: 120000ms
  calls-fail: 0.02
  after:
    step:
      - client work
    warning: []
    pause:
      - repository moves
  timer: true
  starts-over: true
  accepts-plans: true
  edits: node-hook
expect:
  run: finished
