# Seed 8300764
# nodes: pve1 (5 packages, OSDs 0 1), pve2 (5 packages, OSDs 2 3), pve3 (5 packages, OSDs 4 5), pve4 (5 packages, OSDs 6 7), pve5 (5 packages, OSDs 8 9); proxroll on pve3; Ceph: {"monitors":["pve3","pve4","pve5"],"managers":["pve1","pve2"],"mds":["pve4","pve5"],"outdated":["pve5","osd.0"]}
# guests: vm 100 on pve1 HA, vm 101 on pve1 HA, ct 102 on pve1 HA, vm 200 on pve2 local deaf, vm 201 on pve2 HA, vm 202 on pve2 local, ct 300 on pve3 HA, ct 301 on pve3, vm 400 on pve4 HA, vm 401 on pve4 HA deaf, vm 402 on pve4 local, vm 500 on pve5, vm 501 on pve5, ct 502 on pve5 HA
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3,"moves_per_target":1,"memory_reserve_percent":20,"failed_nodes":0},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":240},"guests":{"policy":{"200":"leave","202":"leave","402":"leave","all":"migrate","tag:odd":"shutdown"}},"deactivate_rebalance":true,"repair_dpkg":"always"}
# swarm: lists locked, person, power off, every 120 s; 0 % of the calls fail; away for 1 h after a snapshot
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 8300764
name: prod
ceph:
  monitors:
    - pve3
    - pve4
    - pve5
  managers:
    - pve1
    - pve2
  mds:
    - pve4
    - pve5
  outdated:
    - pve5
    - osd.0
crs: ha=dynamic,ha-auto-rebalance=1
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
    corosync-links: 2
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
    kernels:
      - 6.14.11-5-pve
    corosync-links: 2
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
    installed-after-boot:
      - libc6
    corosync-links: 2
  pve4:
    pve: 9
    memory: 128GiB
    osds:
      - 6
      - 7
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
    reboot-required:
      - libc6
    corosync-links: 2
  pve5:
    pve: 9
    memory: 128GiB
    osds:
      - 8
      - 9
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
    corosync-links: 2
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 11499264536
    on-boot: true
    status: running
    ha: {}
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 4299865290
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      answers-after: 300000ms
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 6627769208
    on-boot: true
    status: running
    ha: {}
    tags:
      - odd
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    storage: local
    shutdown-time: never
    config:
      agent: "1"
    inside:
      answers-after: 300000ms
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 5519063512
    on-boot: true
    status: running
    ha: {}
    tags:
      - odd
    shutdown-time: 240000ms
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    storage: local
    config:
      agent: "1"
    inside:
      answers-after: 120000ms
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 7503141557
    on-boot: true
    status: running
    ha: {}
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 15500269344
    on-boot: true
    status: running
    tags:
      - odd
    shutdown-time: 300000ms
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 14437799171
    on-boot: true
    status: running
    ha: {}
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 6622907559
    on-boot: true
    status: running
    ha: {}
    shutdown-time: never
    config:
      agent: "1"
    inside:
      answers-after: 300000ms
  "402":
    kind: qemu
    name: guest402
    on: pve4
    memory: 15151344512
    on-boot: true
    status: running
    storage: local
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 9666380522
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      answers-after: 120000ms
    shutdown-time: 240000ms
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 7659262115
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      answers-after: 60000ms
  "502":
    kind: lxc
    name: guest502
    on: pve5
    memory: 10222968128
    on-boot: true
    status: running
    ha: {}
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 3
    moves_per_target: 1
    memory_reserve_percent: 20
    failed_nodes: 0
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
    run: 240
  guests:
    policy:
      "200": leave
      "202": leave
      "402": leave
      all: migrate
      tag:odd: shutdown
  deactivate_rebalance: true
  repair_dpkg: always
chance:
  kinds:
    - lists locked
    - person
    - power off
  every: 120000ms
  calls-fail: 0
  absence: 3600000ms
expect:
  run: finished
