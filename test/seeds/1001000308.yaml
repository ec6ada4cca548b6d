# Seed 1001000308
# nodes: pve1 (10 packages, a kernel, OSDs 0 1), pve2 (12 packages, a kernel, OSDs 2 3), pve3 (13 packages, a kernel, OSDs 4 5); proxroll on pve1; Ceph: {"mds":["pve3","pve2"],"checks":{"POOL_NO_REDUNDANCY":{"severity":"HEALTH_WARN"}}}
# guests: vm 100 on pve1, ct 101 on pve1 HA, vm 102 on pve1 HA, ct 300 on pve3, ct 301 on pve3, vm 302 on pve3 stopped HA
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","300":"shutdown","301":"shutdown","all":"migrate"},"patch":{"300":{"name":"guest300"},"301":{"name":"guest301"}}},"deactivate_rebalance":true,"on_repository_change":"continue","clean_up":"autoclean","windows":["sun 05:00-05:34","sun 06:15-07:08","daily 08:00-03:00"],"time_zone":"Europe/Berlin","harmless_ceph_checks":["POOL_NO_REDUNDANCY"],"machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"both","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1"}},"files":{"kind":"omv","vmid":101,"name":"guest101","snapshot":true}},"lead_node":"pve2","lead_days":5,"nodes":{"pve2":{"reboot":"never"}}}
# swarm: apt lock, backup, boots without storage, guest appears, power cycle, every 1800 s; 0 % of the calls fail; pools misbehave; after a step: power cycle, client work, alert, alertmanager down, guest started, version rejected, patched node gets worse; after a pause: repository moves; after a handover: pause
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 1001000308
name: prod
kernel-noise: true
ceph:
  mds:
    - pve3
    - pve2
  checks:
    POOL_NO_REDUNDANCY:
      severity: HEALTH_WARN
crs: ha=dynamic,ha-auto-rebalance=1
routes:
  - through: 301
    to: 198.51.100.5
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
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
      - name: pve-container
        to: 6.0.18
        bytes: 170000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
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
    unused:
      - libunused1
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    second-address: 10.99.1.1
    storage-room:
      tight:
        total: 40GiB
        free: 3GiB
    thin-profile-threshold:
      tight: 80
  pve2:
    pve: 9
    memory: 128GiB
    osds:
      - 2
      - 3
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
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    second-address: 10.99.1.2
    storage-room:
      tight:
        total: 40GiB
        free: 5GiB
    thin-profile-threshold:
      tight: 80
  pve3:
    pve: 9
    memory: 128GiB
    osds:
      - 4
      - 5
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
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    second-address: 10.99.1.3
    storage-room:
      tight:
        total: 40GiB
        free: 3GiB
    thin-profile-threshold:
      tight: 90
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    storage: nas
    config:
      agent: "1"
    inside:
      answers-after: 60000ms
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 8511316526
    on-boot: true
    status: running
    ha: {}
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
          after: 600000ms
          for: 1020000ms
        - writer: alice
          of: /srv/data/report.odt
          after: 1800000ms
          for: 240000ms
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 12474579100
    on-boot: true
    status: running
    ha: {}
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 4940307591
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      address: 10.97.0.54
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
      services:
        - unbound.service
    storage: nas
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 13825962695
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
      services:
        - unbound.service
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 12067180465
    on-boot: true
    status: stopped
    ha: {}
storages:
  nas:
    type: truenasplugin
    shared: true
    served-by: 101
  remote:
    type: nfs
    server: 198.51.100.5
  tight:
    type: zfspool
    content: images,rootdir
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: A
        newer: 7.2.120.16300
        boot-time: 60000ms
        loses-orders: 1
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        boot-time: 240000ms
        loses-answers: 1
    cables:
      pve1:
        - 74:ac:b9:00:00:01
        - 74:ac:b9:00:00:01
      pve2:
        - 74:ac:b9:00:00:02
        - 74:ac:b9:00:00:02
      pve3:
        - 74:ac:b9:00:00:02
        - 74:ac:b9:00:00:01
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 3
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
      "300": shutdown
      "301": shutdown
      all: migrate
    patch:
      "300":
        snapshot: false
        name: guest300
      "301":
        snapshot: false
        name: guest301
  deactivate_rebalance: true
  on_repository_change: continue
  clean_up: autoclean
  windows:
    - sun 05:00-05:34
    - sun 06:15-07:08
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  harmless_ceph_checks:
    - POOL_NO_REDUNDANCY
  machines:
    network:
      kind: unifi
      host: 192.0.2.1
      key:
        env: KEY
      action: both
      devices:
        74:ac:b9:00:00:01: device0
        74:ac:b9:00:00:02: device1
    files:
      kind: omv
      vmid: 101
      name: guest101
      snapshot: true
  lead_node: pve2
  lead_days: 5
  nodes:
    pve2:
      reboot: never
do:
  - when: start
    kernel: 6.17.4-2-pve
    regression: osds-do-not-start
chance:
  kinds:
    - apt lock
    - backup
    - boots without storage
    - guest appears
    - power cycle
  every: 1800000ms
  calls-fail: 0
  rolls-back: package
  pools-misbehave: true
  after:
    step:
      - power cycle
      - client work
      - alert
      - alertmanager down
      - guest started
      - version rejected
      - patched node gets worse
    warning: []
    pause:
      - repository moves
    handover:
      - pause
  timer: true
  starts-over: false
  accepts-plans: true
expect:
  run: finished
