# Seed 9000001
# nodes: pve1 (6 packages); proxroll on pve1
# guests: vm 100 on pve1 local, ct 101 on pve1 deaf
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":60},"guests":{"policy":{"100":"shutdown","101":"shutdown","all":"shutdown"},"patch":{"tag:patch":true,"tag:frozen":"never"}},"new_kernel":"try-or-block","machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"both","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1"},"ssh":{"user":"admin"}}},"timer":"approved-plans"}
# started by the timer, with an approval
# swarm: guest appears, guest moved, hang, power off, qdevice, storage, every 120 s; 0 % of the calls fail; snapshots fail; after a step: alert, alertmanager down, guest started, lists refreshed, guest repository moves; after a warning: client work; after a pause: repository moves, guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 9000001
name: prod
max-workers: 3
nodes:
  pve1:
    pve: 9
    memory: 32GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 4800819981
    on-boot: true
    status: running
    storage: local
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 3607696816
    on-boot: true
    status: running
    storage: nas
    shutdown-time: never
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
      hangs-once-upgraded: true
    tags:
      - frozen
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
        model: B
        boot-time: 180000ms
        without-ssh: true
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        boot-time: 240000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:02
trigger: timer
approved: stored
config:
  drain: always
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
    run: 60
  guests:
    policy:
      "100": shutdown
      "101": shutdown
      all: shutdown
    patch:
      tag:patch: true
      tag:frozen: never
  new_kernel: try-or-block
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
      ssh:
        user: admin
  timer: approved-plans
chance:
  kinds:
    - guest appears
    - guest moved
    - hang
    - power off
    - qdevice
    - storage
  every: 120000ms
  calls-fail: 0
  snapshots-fail: true
  after:
    step:
      - alert
      - alertmanager down
      - guest started
      - lists refreshed
      - guest repository moves
    warning:
      - client work
    pause:
      - repository moves
      - guest repository moves
  timer: true
  starts-over: true
expect:
  run: finished
