# Seed 152446255
# nodes: pve1 (10 packages, a kernel); proxroll on pve1
# guests: ct 100 on pve1 local
# quorum: {}
# config: {"drain":"auto","reboot":"always","return_guests":true,"limits":{"moves_at_once":1,"moves_per_target":3,"memory_reserve_percent":0,"failed_nodes":0,"guests_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","all":"shutdown","type:ct":"shutdown","tag:blue":"shutdown"},"patch":{}},"on_repository_change":"continue","repair_dpkg":"never","storage_servers":{"nas":"10.98.0.100"},"hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"],"machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"upgrade","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1"}}},"new_kernel_series_days":60}
# swarm: archives locked, backup, guest lock, power off, repository moves, every 45 s; 0 % of the calls fail; away for 1 h after a snapshot; restarts do damage; after a step: long backup, client work, alert, alertmanager down, guest repository moves, version rejected, manual shutdown; after a warning: cancel, pause; after a pause: repository moves; after a handover: kill
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 152446255
name: prod
nodes:
  pve1:
    pve: 9
    memory: 64GiB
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    second-address: 10.99.1.1
    new-series: 7.0.14-30-pve
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 8513822128
    on-boot: true
    status: running
    storage: local
    tags: []
    pool: prod
storages:
  nas:
    type: custom
    shared: true
    served-by: 100
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: A
        newer: 7.2.120.16300
        boot-time: 60000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: B
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 120000ms
        loses-answers: 1
    cables:
      pve1:
        - 74:ac:b9:00:00:01
        - "-"
config:
  drain: auto
  reboot: always
  return_guests: true
  limits:
    moves_at_once: 1
    moves_per_target: 3
    memory_reserve_percent: 0
    failed_nodes: 0
    guests_at_once: 1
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
      type:ct: shutdown
      tag:blue: shutdown
    patch: {}
  on_repository_change: continue
  repair_dpkg: never
  storage_servers:
    nas: 10.98.0.100
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
  machines:
    network:
      kind: unifi
      host: 192.0.2.1
      key:
        env: KEY
      action: upgrade
      devices:
        74:ac:b9:00:00:01: device0
        74:ac:b9:00:00:02: device1
  new_kernel_series_days: 60
do:
  - when: pve/pve1/rejoin done
    node: pve1
    cannot-start:
      - 100
chance:
  kinds:
    - archives locked
    - backup
    - guest lock
    - power off
    - repository moves
  every: 45000ms
  calls-fail: 0
  rolls-back: kernel-in-next-turn
  restarts-damage: true
  absence: 3600000ms
  after:
    step:
      - long backup
      - client work
      - alert
      - alertmanager down
      - guest repository moves
      - version rejected
      - manual shutdown
    warning:
      - cancel
      - pause
    pause:
      - repository moves
    handover:
      - kill
  timer: true
  starts-over: false
expect:
  run: finished
