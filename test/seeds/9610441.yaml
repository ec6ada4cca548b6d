# Seed 9610441
# nodes: pve1 (7 packages, a kernel), pve2 (5 packages, a kernel), pve3 (7 packages, a kernel), pve4 (9 packages), pve5 (nothing pending); proxroll on pve4
# guests: vm 100 on pve1 HA, ct 200 on pve2, vm 201 on pve2 stopped local, vm 202 on pve2, vm 300 on pve3 HA, vm 301 on pve3 HA, vm 302 on pve3, ct 400 on pve4 local, ct 401 on pve4 deaf, vm 402 on pve4 deaf
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"moves_per_target":2,"memory_reserve_percent":20,"failed_nodes":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"201":"shutdown","400":"shutdown","all":"shutdown"}},"new_kernel":"try","on_repository_change":"continue","repair_dpkg":"never","machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"restart","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2"}}}}
# swarm: apt lock, boots without storage, disk full, flapping, guest lock, guest refuses, new kernel hangs, person, every 120 s; 0.2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 9610441
name: prod
crs: ha=static
nodes:
  pve1:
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    corosync-links: 2
    second-address: 10.99.1.1
  pve2:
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
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/mapper/pve-root
    corosync-links: 2
    second-address: 10.99.1.2
  pve3:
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
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    corosync-links: 2
    second-address: 10.99.1.3
  pve4:
    pve: 9
    memory: 128GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
    grub-on: /dev/sda2
    corosync-links: 2
    second-address: 10.99.1.4
  pve5:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    corosync-links: 2
    second-address: 10.99.1.5
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 26370813696
    on-boot: true
    status: running
    ha: {}
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 9508643591
    on-boot: true
    status: running
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 1GiB
    on-boot: true
    status: stopped
    storage: local
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 1842872810
    on-boot: true
    status: running
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 5238873397
    on-boot: true
    status: running
    ha: {}
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 10598327192
    on-boot: true
    status: running
    ha: {}
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 13952442353
    on-boot: true
    status: running
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 6966972266
    on-boot: true
    status: running
    storage: local
  "401":
    kind: lxc
    name: guest401
    on: pve4
    memory: 10373617155
    on-boot: true
    status: running
    shutdown-time: never
  "402":
    kind: qemu
    name: guest402
    on: pve4
    memory: 10972344270
    on-boot: true
    status: running
    shutdown-time: never
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: ugw
        name: net0
        model: B
        newer: 7.2.120.16300
        boot-time: 60000ms
        never-returns: true
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: A
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 60000ms
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 300000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:02
        - 74:ac:b9:00:00:01
      pve2:
        - 74:ac:b9:00:00:01
        - 74:ac:b9:00:00:01
      pve3:
        - 74:ac:b9:00:00:02
        - "-"
      pve4:
        - 74:ac:b9:00:00:01
        - 74:ac:b9:00:00:01
      pve5:
        - 74:ac:b9:00:00:02
        - "-"
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    moves_per_target: 2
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
      "201": shutdown
      "400": shutdown
      all: shutdown
  new_kernel: try
  on_repository_change: continue
  repair_dpkg: never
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
chance:
  kinds:
    - apt lock
    - boots without storage
    - disk full
    - flapping
    - guest lock
    - guest refuses
    - new kernel hangs
    - person
  every: 120000ms
  calls-fail: 0.002
expect:
  run: finished
