# Seed 87000841
# nodes: pve1 (4 packages), pve2 (4 packages, a kernel), pve3 (2 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1, ct 101 on pve1, vm 102 on pve1, vm 200 on pve2
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate","type:ct":"shutdown"},"patch":{"102":{"name":"guest102","hold_paths":["/srv/do-not-patch"]},"pool:prod":{"snapshot":false},"tag:blue":{"snapshot":"keep"}}},"reboot_by":"quick","kernel_errors":"warn","allow_removals":["libold*"],"on_repository_change":"continue","repair_dpkg":"never","attempts":{"refresh":3,"fetch":4,"guest":2,"upgrade":1,"reboot":2,"other":2},"windows":["sun 04:00-04:54","sun 05:15-05:49","daily 07:00-02:00"],"time_zone":"UTC","backups":{"newest":"3d"},"nodes":{"pve2":{"reboot_by":"normal"}},"machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"restart","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3"}}},"new_kernel_series_days":60,"lead_node":"pve1","lead_days":14,"timer":"approved-plans"}
# targets: node:pve3, node:pve2, 102, machine:network
# swarm: boots without a link, ceph rebalances, guest moved, lists locked, login, storage, every 45 s; 0.2 % of the calls fail; after a step: ceph rebalances, long backup, client work, alertmanager down, repository moves, guest repository moves; after a warning: pause; after a pause: repository moves, guest repository moves, version rejected; after a handover: cancel, kill
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 87000841
name: prod
nodes:
  pve1:
    pve: 8
    memory: 64GiB
    osds: []
    pending:
      - name: libc6
        to: 2.36-9+deb12u13
        origin: Debian-Security:12/oldstable-security
        bytes: 2700000
      - name: libpve-common-perl
        to: 8.3.8
        bytes: 180000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    installed:
      libold1: 1.0-1
    zfs: absent
    quick-boots: earned
    removals:
      - libold1
    second-address: 10.99.1.1
  pve2:
    pve: 8
    memory: 64GiB
    osds: []
    pending:
      - name: libc6
        to: 2.36-9+deb12u13
        origin: Debian-Security:12/oldstable-security
        bytes: 2700000
      - name: libpve-common-perl
        to: 8.3.8
        bytes: 180000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
    installed:
      libold1: 1.0-1
    zfs: absent
    quick-boots: earned
    removals:
      - libold1
    second-address: 10.99.1.2
    new-series: 6.14.8-2-pve
  pve3:
    pve: 8
    memory: 64GiB
    osds: []
    pending:
      - name: libc6
        to: 2.36-9+deb12u13
        origin: Debian-Security:12/oldstable-security
        bytes: 2700000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
    new-kernel: 6.8.12-18-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    second-address: 10.99.1.3
    new-series: 6.14.8-2-pve
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1749977377
    on-boot: true
    status: running
    tags:
      - red
      - blue
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 2492784700
    on-boot: true
    status: running
    tags: []
    pool: prod
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 7450779573
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
      services:
        - nginx.service
      failing:
        - nginx
      hangs-once-upgraded: true
    tags:
      - red
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 3914407301
    on-boot: true
    status: running
    tags: []
machines: {}
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: ugw
        name: net0
        model: B
        newer: 7.2.120.16300
        boot-time: 180000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: B
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 120000ms
      74:ac:b9:00:00:03:
        type: usw
        name: net2
        model: C
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 300000ms
      74:ac:b9:00:00:04:
        type: uap
        name: net3
        model: B
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 120000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:02
        - 74:ac:b9:00:00:01
      pve2:
        - 74:ac:b9:00:00:03
        - "-"
      pve3:
        - 74:ac:b9:00:00:03
        - 74:ac:b9:00:00:01
targets:
  - node:pve3
  - node:pve2
  - "102"
  - machine:network
config:
  drain: auto
  reboot: when-needed
  return_guests: false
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
      all: migrate
      type:ct: shutdown
    patch:
      "102":
        name: guest102
        hold_paths:
          - /srv/do-not-patch
      pool:prod:
        snapshot: false
      tag:blue:
        snapshot: keep
  reboot_by: quick
  kernel_errors: warn
  allow_removals:
    - libold*
  on_repository_change: continue
  repair_dpkg: never
  attempts:
    refresh: 3
    fetch: 4
    guest: 2
    upgrade: 1
    reboot: 2
    other: 2
  windows:
    - sun 04:00-04:54
    - sun 05:15-05:49
    - daily 07:00-02:00
  time_zone: UTC
  backups:
    newest: 3d
  nodes:
    pve2:
      reboot_by: normal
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
  new_kernel_series_days: 60
  lead_node: pve1
  lead_days: 14
  timer: approved-plans
do:
  - when: pve/pve2/rejoin done
    node: pve2
    cannot-start:
      - 200
chance:
  kinds:
    - boots without a link
    - ceph rebalances
    - guest moved
    - lists locked
    - login
    - storage
  every: 45000ms
  calls-fail: 0.002
  after:
    step:
      - ceph rebalances
      - long backup
      - client work
      - alertmanager down
      - repository moves
      - guest repository moves
    warning:
      - pause
    pause:
      - repository moves
      - guest repository moves
      - version rejected
    handover:
      - cancel
      - kill
  timer: true
  starts-over: false
expect:
  run: finished
