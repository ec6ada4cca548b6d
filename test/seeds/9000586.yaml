# Seed 9000586
# nodes: pve1 (5 packages, OSDs 0 1), pve2 (5 packages, OSDs 2 3), pve3 (5 packages, OSDs 4 5), pve4 (5 packages, OSDs 6 7); proxroll on pve4; Ceph: {"monitors":["pve2","pve3","pve4"]}
# guests: vm 100 on pve1, vm 101 on pve1 stopped, ct 102 on pve1, ct 200 on pve2, vm 201 on pve2, vm 400 on pve4
# quorum: {"qdevice":{}}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2,"replica_age_minutes":60,"moves_per_target":4,"memory_reserve_percent":0,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"200":"shutdown","400":"shutdown","all":"migrate","tag:odd":"shutdown"},"patch":{}},"repair_dpkg":"always","machines":{"backup":{"kind":"pbs","vmid":200,"name":"guest200"},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"upgrade","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3","74:ac:b9:00:00:05":"device4","74:ac:b9:00:00:06":"device5"},"ssh":{"user":"admin"}},"files":{"kind":"omv","vmid":400,"name":"guest400"}},"attempts":{"refresh":4,"fetch":3,"guest":3,"upgrade":1,"reboot":3,"other":2},"nodes":{"pve4":{"receive_guests":false}},"timer":"approved-plans","hooks":{"machines":{"for":"machines","before":"/usr/local/sbin/before-machines","after":"/usr/local/sbin/after-machines","timeout_minutes":20,"retry_minutes":5},"guests":{"for":"guests","before":"/usr/local/sbin/before-guests","after":"/usr/local/sbin/after-guests","timeout_minutes":20,"retry_minutes":5},"nodes":{"for":"nodes","before":"/usr/local/sbin/before-nodes","after":"/usr/local/sbin/after-nodes"}}}
# swarm: backup, no fast restart, every 120 s; 0 % of the calls fail; away for 8 h after a snapshot; snapshots fail; after a step: long backup, alert; after a warning: alert, client work; after a pause: timer, repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 9000586
name: prod
quorum:
  qdevice: {}
ceph:
  monitors:
    - pve2
    - pve3
    - pve4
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
    held:
      - ceph-mon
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
    held:
      - ceph-mds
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
  pve4:
    pve: 9
    memory: 32GiB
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
    held:
      - ceph-mon
    files:
      /usr/local/sbin/before-machines: |
        #!/bin/sh
        test -e /root/before-machines || { touch /root/before-machines; exit 75; }
      /usr/local/sbin/after-machines: |
        #!/bin/sh
        sleep 780
      /usr/local/sbin/before-guests: |
        #!/bin/sh
        test -e /root/before-guests || { touch /root/before-guests; exit 75; }
      /usr/local/sbin/after-guests: |
        #!/bin/sh
        test -e /root/after-guests || { touch /root/after-guests; exit 75; }
      /usr/local/sbin/before-nodes: |
        #!/bin/sh
        sleep 20
      /usr/local/sbin/after-nodes: |
        #!/bin/sh
        sleep 20
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1546390456
    on-boot: true
    status: running
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1GiB
    on-boot: true
    status: stopped
    storage: tank
    disk: 8GiB
    replicas:
      pve4:
        age: 4500000ms
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve2:
        age: 420000ms
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      product: pbs
      pending: []
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 5100000ms
          for: 240000ms
        - task: backup
          of: tank:vm/105
          after: 4620000ms
          for: 420000ms
    storage: nas
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 4635346921
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve4:
        age: 1020000ms
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 10583693781
    on-boot: true
    status: running
    tags:
      - odd
    config:
      agent: "1"
    inside:
      product: omv
      pending:
        - name: openmediavault
          from: 8.5.6-1
          to: 8.5.7-1
      services:
        - smbd.service
      settings:
        - nfs
      changes-settings:
        - samba
      work:
        - writer: alice
          of: /srv/data/report.odt
          after: 840000ms
          for: 60000ms
        - writer: alice
          of: /srv/data/report.odt
          after: 1680000ms
          for: 60000ms
        - writer: alice
          of: /srv/data/report.odt
          after: 120000ms
          for: 840000ms
storages:
  nas:
    type: nfs
    served-by: 400
  tank:
    type: zfspool
    content: images,rootdir
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: ugw
        name: net0
        model: C
        newer: 7.2.120.16300
        boot-time: 180000ms
        ignores-orders: 1
        loses-answers: 1
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 180000ms
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: A
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 120000ms
      74:ac:b9:00:00:04:
        type: uap
        name: net3
        model: C
        uplink: 74:ac:b9:00:00:01
        boot-time: 120000ms
      74:ac:b9:00:00:05:
        type: uap
        name: net4
        model: A
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 240000ms
        loses-answers: 1
        is-deaf: true
      74:ac:b9:00:00:06:
        type: uap
        name: net5
        model: C
        uplink: 74:ac:b9:00:00:04
        newer: 7.2.120.16300
        boot-time: 300000ms
        ignores-orders: 1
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
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 2
    replica_age_minutes: 60
    moves_per_target: 4
    memory_reserve_percent: 0
    failed_nodes: 2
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
      "400": shutdown
      all: migrate
      tag:odd: shutdown
    patch: {}
  repair_dpkg: always
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 200
      name: guest200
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
        74:ac:b9:00:00:04: device3
        74:ac:b9:00:00:05: device4
        74:ac:b9:00:00:06: device5
      ssh:
        user: admin
    files:
      snapshot: false
      kind: omv
      vmid: 400
      name: guest400
  attempts:
    refresh: 4
    fetch: 3
    guest: 3
    upgrade: 1
    reboot: 3
    other: 2
  nodes:
    pve4:
      receive_guests: false
  timer: approved-plans
  hooks:
    machines:
      for: machines
      before: /usr/local/sbin/before-machines
      after: /usr/local/sbin/after-machines
      timeout_minutes: 20
      retry_minutes: 5
    guests:
      for: guests
      before: /usr/local/sbin/before-guests
      after: /usr/local/sbin/after-guests
      timeout_minutes: 20
      retry_minutes: 5
    nodes:
      for: nodes
      before: /usr/local/sbin/before-nodes
      after: /usr/local/sbin/after-nodes
chance:
  kinds:
    - backup
    - no fast restart
  every: 120000ms
  calls-fail: 0
  snapshots-fail: true
  absence: 28800000ms
  after:
    step:
      - long backup
      - alert
    warning:
      - alert
      - client work
    pause:
      - timer
      - repository moves
  timer: true
  starts-over: true
expect:
  run: finished
