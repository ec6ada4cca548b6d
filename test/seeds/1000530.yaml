# Seed 1000530
# nodes: pve1 (4 packages), pve2 (2 packages, a kernel), pve3 (3 packages, a kernel); proxroll on pve3
# guests: ct 200 on pve2 HA, ct 201 on pve2 HA deaf, ct 202 on pve2 deaf, vm 300 on pve3
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"moves_per_target":3,"memory_reserve_percent":20,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate","tag:odd":"leave"},"patch":{"200":{"name":"guest200","snapshot":true},"201":{"name":"guest201","snapshot":false}}},"clean_up":"none","attempts":{"refresh":3,"fetch":2,"guest":4,"upgrade":1,"reboot":2,"other":3},"machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"both","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2"}}}}
# drains pve2
# some of the other nodes already run Proxmox VE 9
# swarm: archives locked, clock, failing postinst, hang, kernel error, login, old kernel, power cycle, storage, torn, every 45 s; 0 % of the calls fail; away for 3 h after a snapshot
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 1000530
name: prod
max-workers: 4
nodes:
  pve1:
    pve: 9
    memory: 32GiB
    osds: []
    second-address: 10.99.1.1
  pve2:
    pve: 8
    memory: 32GiB
    osds: []
    pending:
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
    unused:
      - libunused1
    second-address: 10.99.1.2
  pve3:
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
    new-kernel: 6.8.12-18-pve
    unused:
      - libunused1
    second-address: 10.99.1.3
guests:
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 3088076434
    on-boot: true
    status: running
    ha: {}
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
      services:
        - nginx.service
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
    shutdown-time: never
    config:
      agent: "1"
    inside:
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
  "202":
    kind: lxc
    name: guest202
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    shutdown-time: never
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 2868745482
    on-boot: true
    status: running
    tags:
      - odd
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: C
        boot-time: 120000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 60000ms
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: B
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 180000ms
        loses-orders: 1
        never-returns: true
    cables:
      pve1:
        - 74:ac:b9:00:00:01
        - 74:ac:b9:00:00:01
      pve2:
        - 74:ac:b9:00:00:02
        - "-"
      pve3:
        - 74:ac:b9:00:00:01
        - 74:ac:b9:00:00:02
drain: pve2
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    moves_per_target: 3
    memory_reserve_percent: 20
    failed_nodes: 2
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
      tag:odd: leave
    patch:
      "200":
        name: guest200
        snapshot: true
      "201":
        name: guest201
        snapshot: false
  clean_up: none
  attempts:
    refresh: 3
    fetch: 2
    guest: 4
    upgrade: 1
    reboot: 2
    other: 3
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
do:
  - when: +1m after run drained
    node: pve2
    does: power-cycles
  - when: +10m after run drained
    person: undrains
    node: pve2
chance:
  kinds:
    - archives locked
    - clock
    - failing postinst
    - hang
    - kernel error
    - login
    - old kernel
    - power cycle
    - storage
    - torn
  every: 45000ms
  calls-fail: 0
  absence: 10800000ms
expect:
  run: finished
