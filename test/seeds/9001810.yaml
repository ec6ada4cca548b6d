# Seed 9001810
# nodes: pve1 (3 packages, a kernel), pve2 (2 packages, a kernel), pve3 (3 packages, a kernel), pve4 (3 packages); proxroll on pve4
# guests: vm 200 on pve2, vm 201 on pve2, vm 202 on pve2, vm 300 on pve3, vm 301 on pve3 local, vm 302 on pve3 deaf, vm 400 on pve4, vm 401 on pve4
# quorum: {"qdevice":{}}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3,"moves_per_target":2,"memory_reserve_percent":5,"failed_nodes":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":60},"guests":{"policy":{"201":"shutdown","202":"shutdown","300":"shutdown","301":"shutdown","401":"shutdown","all":"migrate"},"patch":{}},"on_repository_change":"continue","repair_dpkg":"never","nodes":{"pve2":{"receive_guests":false}},"machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"both","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2"},"ssh":{"user":"admin"}},"files":{"kind":"omv","vmid":301,"name":"guest301"}}}
# started by an operator with the plan that was shown
# swarm: ceph rebalances, disk full, kernel error, kill, link, power cycle, repository moves, every 1800 s; 0 % of the calls fail; away for 1 h after a snapshot; after a step: power cycle, alert
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 9001810
name: prod
quorum:
  qdevice: {}
nodes:
  pve1:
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
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface nic0 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports nic0
  pve2:
    pve: 8
    memory: 64GiB
    osds: []
    pending:
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
  pve3:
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
  pve4:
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
guests:
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 6274565111
    on-boot: true
    status: running
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 2067430371
    on-boot: true
    status: running
    storage: nas
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 7277329820
    on-boot: true
    status: running
    storage: nas
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1346649411
    on-boot: true
    status: running
    storage: nas
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 6664311464
    on-boot: true
    status: running
    storage: local
    config:
      agent: "1"
    inside:
      product: omv
      pending:
        - name: openmediavault
          from: 8.5.6-1
          to: 8.5.7-1
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - smbd.service
      settings:
        - nfs
      changes-settings:
        - samba
      work:
        - writer: alice
          of: /srv/data/report.odt
          after: 1080000ms
          for: 420000ms
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    shutdown-time: never
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 10336921656
    on-boot: true
    status: running
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 6399762072
    on-boot: true
    status: running
    storage: nas
storages:
  nas:
    type: nfs
    served-by: 301
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: ugw
        name: net0
        model: A
        newer: 7.2.120.16300
        boot-time: 300000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 300000ms
        loses-answers: 1
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: C
        uplink: 74:ac:b9:00:00:02
        boot-time: 360000ms
        loses-orders: 1
    cables:
      pve1:
        - 74:ac:b9:00:00:02
      pve2:
        - 74:ac:b9:00:00:01
      pve3:
        - 74:ac:b9:00:00:02
      pve4:
        - 74:ac:b9:00:00:02
approved: shown
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 3
    moves_per_target: 2
    memory_reserve_percent: 5
    failed_nodes: 1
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
      "201": shutdown
      "202": shutdown
      "300": shutdown
      "301": shutdown
      "401": shutdown
      all: migrate
    patch: {}
  on_repository_change: continue
  repair_dpkg: never
  nodes:
    pve2:
      receive_guests: false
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
      ssh:
        user: admin
    files:
      snapshot: false
      kind: omv
      vmid: 301
      name: guest301
chance:
  kinds:
    - ceph rebalances
    - disk full
    - kernel error
    - kill
    - link
    - power cycle
    - repository moves
  every: 1800000ms
  calls-fail: 0
  absence: 3600000ms
  after:
    step:
      - power cycle
      - alert
    warning: []
    pause: []
  timer: true
  starts-over: true
  edits: guest-policy
expect:
  run: finished
