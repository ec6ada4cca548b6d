# Seed 83000289
# nodes: pve1 (4 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1 stopped local
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1,"moves_per_target":4,"memory_reserve_percent":0,"failed_nodes":0},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","all":"shutdown"}},"on_repository_change":"continue","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"upgrade","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3","74:ac:b9:00:00:05":"device4","74:ac:b9:00:00:06":"device5"}}},"alertmanager":{"server":"http://192.0.2.9:9093","wait_for":["DiskFailing"]},"hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"],"new_kernel_series_days":60,"timer":"approved-plans"}
# swarm: failing postinst, hold, link, every 120 s; 2 % of the calls fail; after a step: alert, lists refreshed; after a pause: timer, repository moves, guest repository moves; after a handover: cancel, pause, power cycle
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 83000289
name: prod
alertmanager: 192.0.2.9:9093
nodes:
  pve1:
    pve: 8
    memory: 32GiB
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
    new-series: 6.14.8-2-pve
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 5028206280
    on-boot: true
    status: stopped
    storage: local
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending:
      - name: openmediavault
        from: 8.5.6-1
        to: 8.5.7-1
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
        after: 780000ms
        for: 720000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 300000ms
        for: 300000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 480000ms
        for: 1200000ms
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
        model: B
        boot-time: 300000ms
        ignores-orders: 2
        never-returns: true
        without-ssh: true
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 180000ms
      74:ac:b9:00:00:03:
        type: usw
        name: net2
        model: B
        uplink: 74:ac:b9:00:00:01
        boot-time: 60000ms
      74:ac:b9:00:00:04:
        type: uap
        name: net3
        model: B
        uplink: 74:ac:b9:00:00:03
        boot-time: 360000ms
        loses-orders: 1
      74:ac:b9:00:00:05:
        type: uap
        name: net4
        model: A
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 60000ms
        is-deaf: true
      74:ac:b9:00:00:06:
        type: uap
        name: net5
        model: A
        uplink: 74:ac:b9:00:00:05
        newer: 7.2.120.16300
        boot-time: 120000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:01
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
    moves_per_target: 4
    memory_reserve_percent: 0
    failed_nodes: 0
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
      all: shutdown
  on_repository_change: continue
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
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
        74:ac:b9:00:00:04: device3
        74:ac:b9:00:00:05: device4
        74:ac:b9:00:00:06: device5
  alertmanager:
    server: http://192.0.2.9:9093
    wait_for:
      - DiskFailing
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
  new_kernel_series_days: 60
  timer: approved-plans
chance:
  kinds:
    - failing postinst
    - hold
    - link
  every: 120000ms
  calls-fail: 0.02
  rolls-back: kernel
  after:
    step:
      - alert
      - lists refreshed
    warning: []
    pause:
      - timer
      - repository moves
      - guest repository moves
    handover:
      - cancel
      - pause
      - power cycle
  timer: true
  starts-over: false
  accepts-plans: true
expect:
  run: abandoned
