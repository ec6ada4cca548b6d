# Seed 87000617
# nodes: pve1 (4 packages, a kernel), pve2 (3 packages, a kernel), pve3 (4 packages, a kernel), pve4 (4 packages, a kernel); proxroll on pve2
# guests: ct 100 on pve1, vm 101 on pve1 stopped, ct 102 on pve1 stopped, ct 200 on pve2, ct 300 on pve3, ct 301 on pve3, ct 302 on pve3, ct 400 on pve4
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2,"moves_per_target":4,"memory_reserve_percent":20,"failed_nodes":0,"guests_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":240},"guests":{"policy":{"100":"shutdown","300":"shutdown","301":"shutdown","302":"shutdown","400":"shutdown","all":"migrate","pool:lab":"shutdown","tag:red":"migrate","tag:odd":"leave","guest200":"shutdown"},"patch":{"400":{"name":"guest400"},"pool:prod":true,"pool:lab":{"snapshot":false},"tag:red":{"snapshot":true},"guest301":{}}},"on_repository_change":"continue","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"}},"windows":["sat 22:00-04:35","sun 05:15-06:10","daily 07:00-02:00"],"time_zone":"UTC","timer":"approved-plans"}
# swarm: archives locked, ceph rebalances, clock, kernel error, login, new kernel hangs, every 480 s; 2 % of the calls fail; away for 1 h after a snapshot; after a step: long backup, client work, alert, repository moves, guest repository moves; after a pause: timer, repository moves; after a handover: cancel, pause
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 87000617
name: prod
routes:
  - through: 300
    to: 198.51.100.5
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
    new-kernel: 6.8.12-18-pve
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
  pve2:
    pve: 8
    memory: 64GiB
    osds: []
    pending:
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
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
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
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    tags:
      - odd
      - red
    storage: filer
    pool: prod
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 5492494321
    on-boot: true
    status: stopped
    tags:
      - odd
    config:
      agent: "1"
    inside:
      answers-after: 120000ms
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 1GiB
    on-boot: true
    status: stopped
    tags: []
    pool: prod
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 21927329312
    on-boot: true
    status: running
    storage: filer
    tags:
      - red
      - blue
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 1623773146
    on-boot: true
    status: running
    tags: []
    pool: lab
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 6044044112
    on-boot: true
    status: running
    tags:
      - odd
    config:
      agent: "1"
    inside:
      address: 10.97.0.53
      pending:
        - name: libssl3t64
          source: openssl
          from: 3.5.1-1
          to: 3.5.1-1+deb13u1
          origin: Debian-Security:13/stable-security
        - name: libexpat1
          source: expat
          from: 2.7.1-2
          to: 2.7.1-2+deb13u1
          origin: Debian:13.2/stable
          changelog:
            - CVE-2026-1111
        - name: apparmor
          from: 4.1.0-1
          to: 4.1.0-2
          origin: Debian:13.2/stable
          requests-reboot: true
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - unbound.service
    storage: filer
    pool: lab
  "302":
    kind: lxc
    name: guest302
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    storage: filer
    tags:
      - red
    pool: lab
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 11670361680
    on-boot: true
    status: running
    tags:
      - odd
    config:
      agent: "1"
    inside:
      address: 10.97.0.54
      pending: []
      services:
        - unbound.service
    storage: filer
    pool: lab
storages:
  filer:
    type: nfs
    server: 192.0.2.5
  remote:
    type: nfs
    server: 198.51.100.5
machines:
  192.0.2.5:
    name: nas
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
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: libssl3t64
        source: openssl
        from: 3.5.1-1
        to: 3.5.1-1+deb13u1
        origin: Debian-Security:13/stable-security
      - name: libxml2
        from: 2.12.7-1
        to: 2.12.7-2
        origin: Debian:13.2/stable
        changelog: unreachable
    services:
      - nginx.service
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 2
    moves_per_target: 4
    memory_reserve_percent: 20
    failed_nodes: 0
    guests_at_once: 1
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
      "100": shutdown
      "300": shutdown
      "301": shutdown
      "302": shutdown
      "400": shutdown
      all: migrate
      pool:lab: shutdown
      tag:red: migrate
      tag:odd: leave
      guest200: shutdown
    patch:
      "400":
        name: guest400
      pool:prod: true
      pool:lab:
        snapshot: false
      tag:red:
        snapshot: true
      guest301: {}
  on_repository_change: continue
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
  windows:
    - sat 22:00-04:35
    - sun 05:15-06:10
    - daily 07:00-02:00
  time_zone: UTC
  timer: approved-plans
do:
  - when: start
    regression: logs-error
    kernel: 6.8.12-18-pve
    after: 90s
    says: "e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang"
  - when: pve/pve1/rejoin done
    node: pve1
    cannot-start:
      - 100
      - 101
      - 102
  - when: pve/pve2/rejoin done
    node: pve2
    cannot-start:
      - 200
  - when: pve/pve3/rejoin done
    node: pve3
    cannot-start:
      - 300
      - 301
      - 302
  - when: pve/pve4/rejoin done
    node: pve4
    cannot-start:
      - 400
chance:
  kinds:
    - archives locked
    - ceph rebalances
    - clock
    - kernel error
    - login
    - new kernel hangs
  every: 480000ms
  calls-fail: 0.02
  absence: 3600000ms
  after:
    step:
      - long backup
      - client work
      - alert
      - repository moves
      - guest repository moves
    warning: []
    pause:
      - timer
      - repository moves
    handover:
      - cancel
      - pause
  timer: true
  starts-over: false
expect:
  run: finished
