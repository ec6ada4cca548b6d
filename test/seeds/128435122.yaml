# Seed 128435122
# nodes: pve1 (3 packages, a kernel), pve2 (4 packages, a kernel), pve3 (nothing pending); proxroll on pve1
# guests: vm 100 on pve1 stopped local, ct 200 on pve2 HA, ct 201 on pve2
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","200":"shutdown","201":"shutdown","all":"migrate"},"patch":{}},"repair_dpkg":"always","vm_memory":"used","machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"restart","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2"},"ssh":{"user":"admin"}},"files":{"kind":"omv","vmid":200,"name":"guest200"}}}
# swarm: backup, clock, guest appears, hang, kill, new kernel hangs, no fast restart, qdevice, every 45 s; 0 % of the calls fail; away for 8 h after a snapshot; after a step: power cycle, client work, alert, alertmanager down, guest started, guest repository moves; after a warning: pause; after a pause: repository moves, guest repository moves, version rejected
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 128435122
name: prod
nodes:
  pve1:
    pve: 8
    memory: 32GiB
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
    redundant-storage:
      - multipath
    resync-time: 60000ms
  pve2:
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
    redundant-storage:
      - multipath
    resync-time: 60000ms
  pve3:
    pve: 8
    memory: 32GiB
    osds: []
    pending: []
    redundant-storage:
      - multipath
    resync-time: 60000ms
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 8057533848
    on-boot: true
    status: stopped
    storage: local
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 5500414689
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
      work: []
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 2427649428
    on-boot: true
    status: running
    storage: nas
storages:
  nas:
    type: nfs
    served-by: 200
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: ugw
        name: net0
        model: B
        newer: 7.2.120.16300
        boot-time: 300000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        boot-time: 300000ms
        without-ssh: true
      74:ac:b9:00:00:03:
        type: usw
        name: net2
        model: C
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 180000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:01
      pve2:
        - 74:ac:b9:00:00:01
      pve3:
        - 74:ac:b9:00:00:02
config:
  drain: auto
  reboot: when-needed
  return_guests: false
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
      "200": shutdown
      "201": shutdown
      all: migrate
    patch: {}
  repair_dpkg: always
  vm_memory: used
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
      ssh:
        user: admin
    files:
      snapshot: false
      kind: omv
      vmid: 200
      name: guest200
chance:
  kinds:
    - backup
    - clock
    - guest appears
    - hang
    - kill
    - new kernel hangs
    - no fast restart
    - qdevice
  every: 45000ms
  calls-fail: 0
  absence: 28800000ms
  after:
    step:
      - power cycle
      - client work
      - alert
      - alertmanager down
      - guest started
      - guest repository moves
    warning:
      - pause
    pause:
      - repository moves
      - guest repository moves
      - version rejected
  timer: true
  starts-over: false
expect:
  run: finished
