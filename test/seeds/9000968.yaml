# Seed 9000968
# nodes: pve1 (6 packages), pve2 (8 packages), pve3 (nothing pending), pve4 (8 packages); proxroll on pve4
# guests: vm 100 on pve1 HA, vm 101 on pve1 HA, vm 300 on pve3, vm 301 on pve3 local, vm 400 on pve4
# quorum: {"qdevice":{}}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"101":"shutdown","301":"shutdown","400":"shutdown","all":"migrate"},"patch":{}},"machines":{"backup":{"kind":"pbs","vmid":101,"name":"guest101"},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"upgrade","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3"},"ssh":{"user":"admin"}}},"attempts":{"refresh":3,"fetch":1,"guest":3,"upgrade":3,"reboot":1,"other":1},"windows":["sun 04:00-04:55","sun 05:15-05:49","daily 07:00-02:00"],"time_zone":"UTC"}
# started by an operator with the plan that was shown
# swarm: clock, guest appears, guest lock, hang, hold, kernel error, link, next boot, torn, every 120 s; 0 % of the calls fail; away for 8 h after a snapshot; after a step: long backup, client work, alert, alertmanager down; after a pause: repository moves, guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 9000968
name: prod
quorum:
  qdevice: {}
nodes:
  pve1:
    pve: 9
    memory: 128GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
      - name: pve-container
        to: 6.0.18
        bytes: 170000
      - name: pve-ha-manager
        to: 5.0.8
        bytes: 90000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
  pve2:
    pve: 9
    memory: 128GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
  pve3:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
  pve4:
    pve: 9
    memory: 128GiB
    osds: []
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
      - name: pve-ha-manager
        to: 5.0.8
        bytes: 90000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 13821137738
    on-boot: true
    status: running
    ha: {}
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 5486144661
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: proxmox-backup-server
          from: 4.0.20-1
          to: 4.1.0-1
        - name: proxmox-kernel-6.17.4-1-pve-signed
          to: 6.17.4-1
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 1440000ms
          for: 180000ms
        - task: backup
          of: tank:vm/105
          after: 3720000ms
          for: 780000ms
        - task: backup
          of: tank:vm/105
          after: 120000ms
          for: 480000ms
    storage: nas
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 15795733952
    on-boot: true
    status: running
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 20539481978
    on-boot: true
    status: running
    storage: local
    shutdown-time: 240000ms
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 11653072213
    on-boot: true
    status: running
    storage: nas
storages:
  nas:
    type: nfs
    served-by: 100
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: A
        newer: 7.2.120.16300
        boot-time: 300000ms
        ignores-orders: 2
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: A
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 60000ms
        loses-orders: 1
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: C
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 360000ms
      74:ac:b9:00:00:04:
        type: uap
        name: net3
        model: C
        uplink: 74:ac:b9:00:00:02
        boot-time: 240000ms
        is-deaf: true
    cables:
      pve1:
        - 74:ac:b9:00:00:01
      pve2:
        - 74:ac:b9:00:00:01
      pve3:
        - 74:ac:b9:00:00:02
      pve4:
        - 74:ac:b9:00:00:01
approved: shown
config:
  drain: when-rebooting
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
      "101": shutdown
      "301": shutdown
      "400": shutdown
      all: migrate
    patch: {}
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 101
      name: guest101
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
      ssh:
        user: admin
  attempts:
    refresh: 3
    fetch: 1
    guest: 3
    upgrade: 3
    reboot: 1
    other: 1
  windows:
    - sun 04:00-04:55
    - sun 05:15-05:49
    - daily 07:00-02:00
  time_zone: UTC
chance:
  kinds:
    - clock
    - guest appears
    - guest lock
    - hang
    - hold
    - kernel error
    - link
    - next boot
    - torn
  every: 120000ms
  calls-fail: 0
  absence: 28800000ms
  after:
    step:
      - long backup
      - client work
      - alert
      - alertmanager down
    warning: []
    pause:
      - repository moves
      - guest repository moves
  timer: true
  starts-over: false
expect:
  run: finished
