# Seed 9620309
# nodes: pve1 (5 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1 local
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1,"moves_per_target":1,"memory_reserve_percent":20,"failed_nodes":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","all":"shutdown"}},"repair_dpkg":"never","windows":["sat 22:00-04:40","sun 06:02-23:00"],"time_zone":"UTC","machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"both","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3"}}}}
# swarm: kill, repository moves, service, every 45 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 9620309
name: prod
nodes:
  pve1:
    pve: 9
    memory: 32GiB
    osds: []
    pending:
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
      - name: pve-ha-manager
        to: 5.0.8
        bytes: 90000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
    new-kernel: 6.17.4-2-pve
    second-address: 10.99.1.1
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 5791551528
    on-boot: true
    status: running
    storage: local
    shutdown-time: 480000ms
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: A
        newer: 7.2.120.16300
        boot-time: 180000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 120000ms
      74:ac:b9:00:00:03:
        type: usw
        name: net2
        model: C
        uplink: 74:ac:b9:00:00:01
        boot-time: 60000ms
      74:ac:b9:00:00:04:
        type: uap
        name: net3
        model: C
        uplink: 74:ac:b9:00:00:02
        boot-time: 360000ms
        loses-orders: 1
    cables:
      pve1:
        - 74:ac:b9:00:00:03
        - "-"
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
    moves_per_target: 1
    memory_reserve_percent: 20
    failed_nodes: 1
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
  repair_dpkg: never
  windows:
    - sat 22:00-04:40
    - sun 06:02-23:00
  time_zone: UTC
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
        74:ac:b9:00:00:03: device2
        74:ac:b9:00:00:04: device3
chance:
  kinds:
    - kill
    - repository moves
    - service
  every: 45000ms
  calls-fail: 0
expect:
  run: finished
