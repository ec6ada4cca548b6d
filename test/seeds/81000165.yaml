# Seed 81000165
# nodes: pve1 (3 packages, a kernel), pve2 (nothing pending), pve3 (4 packages, a kernel), pve4 (4 packages, a kernel); proxroll on pve4
# guests: vm 100 on pve1 deaf, vm 101 on pve1, ct 102 on pve1, ct 200 on pve2, vm 201 on pve2 stopped
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","102":"shutdown","all":"migrate","type:ct":"shutdown"},"patch":{"101":{"name":"guest101","update":"update"},"type:ct":true,"type:vm":"never","pool:prod":true,"guest200":{}}},"new_kernel":"try","kernel_errors":"warn","nodes":{"pve1":{"patch":false}},"repair_dpkg":"never","clean_up":"autoclean","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6","checks":["http://:80/"]},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"both","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3"}}},"hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"],"new_kernel_series_days":60,"lead_node":"pve2","lead_days":14}
# targets: node:pve2, machine:nas, 101
# swarm: flapping, guest deleted, link, lists locked, login, next boot, service, torn, every 45 s; 2 % of the calls fail; away for 8 h after a snapshot; after a step: ceph rebalances, client work, alert, guest repository moves; after a warning: pause; after a pause: guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 81000165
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
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    new-series: 6.14.8-2-pve
  pve2:
    pve: 8
    memory: 64GiB
    osds: []
    pending: []
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
  pve3:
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
    grub-on: /dev/mapper/pve-root
    unused:
      - libunused1
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    new-series: 6.14.8-2-pve
  pve4:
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    new-series: 6.14.8-2-pve
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 2234651400
    on-boot: true
    status: running
    shutdown-time: never
    storage: filer
    tags:
      - blue
    pool: prod
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 4221655948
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
      update-command:
        for: 7200000ms
    storage: filer
    tags: []
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 6136342958
    on-boot: true
    status: running
    storage: filer
    tags:
      - red
    pool: lab
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 11450536120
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
      update-command:
        breaks:
          - cron.service
    tags:
      - red
    pool: lab
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 5584018314
    on-boot: true
    status: stopped
    tags:
      - red
    pool: prod
storages:
  filer:
    type: nfs
    server: 192.0.2.5
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending:
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 4200000ms
        for: 660000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 660000ms
        for: 240000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 3120000ms
        for: 1140000ms
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - nginx.service
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: A
        boot-time: 60000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: B
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 60000ms
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: B
        uplink: 74:ac:b9:00:00:02
        boot-time: 60000ms
        loses-orders: 1
      74:ac:b9:00:00:04:
        type: uap
        name: net3
        model: B
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 180000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:02
      pve2:
        - 74:ac:b9:00:00:01
      pve3:
        - 74:ac:b9:00:00:01
      pve4:
        - 74:ac:b9:00:00:02
targets:
  - node:pve2
  - machine:nas
  - "101"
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
      "100": shutdown
      "101": shutdown
      "102": shutdown
      all: migrate
      type:ct: shutdown
    patch:
      "101":
        snapshot: false
        name: guest101
        update: update
      type:ct:
        snapshot: false
      type:vm: never
      pool:prod:
        snapshot: false
      guest200:
        snapshot: false
  new_kernel: try
  kernel_errors: warn
  nodes:
    pve1:
      patch: false
  repair_dpkg: never
  clean_up: autoclean
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
      checks:
        - http://:80/
    network:
      kind: unifi
      host: 192.0.2.1
      key:
        env: KEY
      action: both
      devices:
        74:ac:b9:00:00:01: device0
        74:ac:b9:00:00:02: device1
        74:ac:b9:00:00:03: device2
        74:ac:b9:00:00:04: device3
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
  new_kernel_series_days: 60
  lead_node: pve2
  lead_days: 14
do:
  - when: start
    regression: logs-error
    kernel: 6.8.12-18-pve
    after: 200s
    says: "e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang"
chance:
  kinds:
    - flapping
    - guest deleted
    - link
    - lists locked
    - login
    - next boot
    - service
    - torn
  every: 45000ms
  calls-fail: 0.02
  absence: 28800000ms
  after:
    step:
      - ceph rebalances
      - client work
      - alert
      - guest repository moves
    warning:
      - pause
    pause:
      - guest repository moves
  timer: true
  starts-over: true
expect:
  run: finished
