# Seed 1000900072
# nodes: pve1 (5 packages, OSDs 0 1), pve2 (5 packages, OSDs 2 3), pve3 (5 packages, OSDs 4 5); proxroll on pve1; Ceph: {"monitors":["pve1","pve2","pve3"],"outdated":["pve3","osd.5"]}
# guests: vm 100 on pve1, ct 200 on pve2, ct 300 on pve3 HA, vm 301 on pve3, ct 302 on pve3
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3,"moves_per_target":4,"memory_reserve_percent":0,"failed_nodes":0,"extra_moves":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","all":"restart","type:ct":"shutdown","tag:blue":"shutdown","tag:odd":"shutdown"},"patch":{"100":{"name":"guest100"},"300":{"name":"guest300"},"type:ct":{"snapshot":false},"pool:prod":false,"tag:red":true}},"repair_dpkg":"never","clean_up":"autoremove","machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"restart","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3","74:ac:b9:00:00:05":"device4"},"ssh":{"user":"admin"}}},"timer":"approved-plans"}
# started by an operator with the plan that was shown
# swarm: backup, flapping, guest deleted, kill, qdevice, every 45 s; 0 % of the calls fail; away for 8 h after a snapshot; pools misbehave; after a step: power cycle, client work, lists refreshed, guest repository moves, patched node gets worse, maintenance ended; after a warning: pause; after a pause: guest repository moves; after a handover: kill
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 1000900072
name: prod
kernel-noise: true
ceph:
  monitors:
    - pve1
    - pve2
    - pve3
  outdated:
    - pve3
    - osd.5
ha:
  rules:
    - services:
        - ct:300
      nodes:
        - pve1
      affinity: negative
      strict: true
nodes:
  pve1:
    pve: 9
    memory: 32GiB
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
    unused:
      - libunused1
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    storage-room:
      thin:
        total: 150GiB
        free: 1100MiB
      tight:
        total: 40GiB
        free: 9GiB
    thin-metadata-percent:
      thin: 3
    thin-threshold: 70
    thin-profile-threshold:
      thin: 99
      tight: 90
  pve2:
    pve: 9
    memory: 32GiB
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
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    storage-room:
      thin:
        total: 150GiB
        free: 0
      tight:
        total: 40GiB
        free: 5GiB
    thin-metadata-percent:
      thin: 60
    thin-threshold: 80
    thin-profile-threshold:
      tight: 90
  pve3:
    pve: 9
    memory: 32GiB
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
    unused:
      - libunused1
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    storage-room:
      thin:
        total: 150GiB
        free: 80GiB
      tight:
        total: 40GiB
        free: 9GiB
    thin-metadata-percent:
      thin: 99
    thin-threshold: 97
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 9631482845
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu100
      agent: "1"
    inside:
      address: 10.97.0.54
      pending:
        - name: gitlab-runner
          from: 18.1.0-1
          to: 18.2.0-1
          bytes: 20971520
      services:
        - unbound.service
      failing: []
    storage: tight
    tags: []
    pool: lab
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 8990080514
    on-boot: true
    status: running
    tags: []
    pool: prod
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      address: 10.97.0.53
      pending: []
      services:
        - unbound.service
    tags:
      - blue
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 3279886872
    on-boot: true
    status: running
    tags:
      - blue
    pool: prod
  "302":
    kind: lxc
    name: guest302
    on: pve3
    memory: 2774278001
    on-boot: true
    status: running
    tags:
      - odd
      - blue
storages:
  thin:
    type: lvmthin
    content: images,rootdir
  tight:
    type: lvmthin
    content: images,rootdir
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: ugw
        name: net0
        model: A
        newer: 7.2.120.16300
        boot-time: 180000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        boot-time: 300000ms
      74:ac:b9:00:00:03:
        type: usw
        name: net2
        model: C
        uplink: 74:ac:b9:00:00:02
        boot-time: 300000ms
      74:ac:b9:00:00:04:
        type: uap
        name: net3
        model: A
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 120000ms
        loses-answers: 1
      74:ac:b9:00:00:05:
        type: usw
        name: net4
        model: C
        uplink: 74:ac:b9:00:00:01
        boot-time: 180000ms
        ignores-orders: 1
    cables:
      pve1:
        - 74:ac:b9:00:00:01
      pve2:
        - 74:ac:b9:00:00:01
      pve3:
        - 74:ac:b9:00:00:03
approved: shown
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 3
    moves_per_target: 4
    memory_reserve_percent: 0
    failed_nodes: 0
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
      "100": shutdown
      all: restart
      type:ct: shutdown
      tag:blue: shutdown
      tag:odd: shutdown
    patch:
      "100":
        name: guest100
      "300":
        name: guest300
      type:ct:
        snapshot: false
      pool:prod: false
      tag:red: true
  repair_dpkg: never
  clean_up: autoremove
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
        74:ac:b9:00:00:04: device3
        74:ac:b9:00:00:05: device4
      ssh:
        user: admin
  timer: approved-plans
chance:
  kinds:
    - backup
    - flapping
    - guest deleted
    - kill
    - qdevice
  every: 45000ms
  calls-fail: 0
  pools-misbehave: true
  absence: 28800000ms
  after:
    step:
      - power cycle
      - client work
      - lists refreshed
      - guest repository moves
      - patched node gets worse
      - maintenance ended
    warning:
      - pause
    pause:
      - guest repository moves
    handover:
      - kill
  timer: true
  starts-over: true
expect:
  run: finished
