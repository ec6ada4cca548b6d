# Seed 4000643
# nodes: pve1 (4 packages, a kernel), pve2 (3 packages), pve3 (3 packages), pve4 (1 packages), pve5 (3 packages); proxroll on pve1
# guests: vm 200 on pve2, vm 300 on pve3 HA
# quorum: {}
# config: {"drain":"auto","reboot":"never","return_guests":true,"limits":{"moves_at_once":1,"moves_per_target":3,"memory_reserve_percent":0,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"},"patch":{}},"new_kernel":"try-or-block","on_repository_change":"continue","machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"upgrade","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3","74:ac:b9:00:00:05":"device4"}}},"hooks":{"run":{"for":"run","before":"/usr/local/sbin/before-run","after":"/usr/local/sbin/after-run"}}}
# drains pve3
# some of the other nodes already run Proxmox VE 9
# swarm: boots without guests, boots without storage, ceph rebalances, guest refuses, hold, kernel error, login, power cycle, service, torn, every 45 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 4000643
name: prod
max-workers: 1
nodes:
  pve1:
    pve: 9
    memory: 32GiB
    osds: []
    grub-on: /dev/sda2
    second-address: 10.99.1.1
    files:
      /usr/local/sbin/before-run: |
        #!/bin/sh
        sleep 600 &
      /usr/local/sbin/after-run: |
        #!/bin/sh
        sleep 600 &
  pve2:
    pve: 8
    memory: 32GiB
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
    grub-on: /dev/sda2
    second-address: 10.99.1.2
  pve3:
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
    grub-on: /dev/sda2
    second-address: 10.99.1.3
  pve4:
    pve: 9
    memory: 32GiB
    osds: []
    grub-on: /dev/sda2
    second-address: 10.99.1.4
  pve5:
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
    grub-on: /dev/sda2
    second-address: 10.99.1.5
guests:
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 10258912096
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      answers-after: 300000ms
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 6282574893
    on-boot: true
    status: running
    ha: {}
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: ugw
        name: net0
        model: A
        newer: 7.2.120.16300
        boot-time: 120000ms
        loses-answers: 1
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: B
        uplink: 74:ac:b9:00:00:01
        boot-time: 60000ms
        loses-orders: 1
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: B
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 360000ms
      74:ac:b9:00:00:04:
        type: uap
        name: net3
        model: A
        uplink: 74:ac:b9:00:00:03
        newer: 7.2.120.16300
        boot-time: 120000ms
      74:ac:b9:00:00:05:
        type: uap
        name: net4
        model: B
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 360000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:01
        - 74:ac:b9:00:00:02
      pve2:
        - 74:ac:b9:00:00:01
        - 74:ac:b9:00:00:02
      pve3:
        - 74:ac:b9:00:00:02
        - 74:ac:b9:00:00:02
      pve4:
        - 74:ac:b9:00:00:02
        - 74:ac:b9:00:00:01
      pve5:
        - 74:ac:b9:00:00:02
        - "-"
drain: pve3
config:
  drain: auto
  reboot: never
  return_guests: true
  limits:
    moves_at_once: 1
    moves_per_target: 3
    memory_reserve_percent: 0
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
    patch: {}
  new_kernel: try-or-block
  on_repository_change: continue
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
        74:ac:b9:00:00:03: device2
        74:ac:b9:00:00:04: device3
        74:ac:b9:00:00:05: device4
  hooks:
    run:
      for: run
      before: /usr/local/sbin/before-run
      after: /usr/local/sbin/after-run
do:
  - when: +1m after run drained
    node: pve3
    does: power-cycles
  - when: +40m after run drained
    person: undrains
    node: pve3
chance:
  kinds:
    - boots without guests
    - boots without storage
    - ceph rebalances
    - guest refuses
    - hold
    - kernel error
    - login
    - power cycle
    - service
    - torn
  every: 45000ms
  calls-fail: 0
expect:
  run: finished
