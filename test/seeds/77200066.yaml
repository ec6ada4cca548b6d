# Seed 77200066
# nodes: pve1 (7 packages), pve2 (6 packages, a kernel), pve3 (7 packages, a kernel), pve4 (8 packages), pve5 (6 packages, a kernel); proxroll on pve4
# guests: vm 100 on pve1 HA, vm 101 on pve1 HA, vm 200 on pve2 stopped, ct 201 on pve2, ct 300 on pve3, vm 400 on pve4, vm 401 on pve4 HA, vm 402 on pve4, ct 500 on pve5 HA, vm 501 on pve5 stopped
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1,"moves_per_target":2,"memory_reserve_percent":0,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":60},"guests":{"policy":{"201":"shutdown","300":"shutdown","400":"shutdown","402":"shutdown","all":"migrate"}},"reboot_by":"soft","deactivate_rebalance":true,"machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"upgrade","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3","74:ac:b9:00:00:05":"device4","74:ac:b9:00:00:06":"device5"},"ssh":{"user":"admin"}}}}
# started by an operator with the plan that was shown
# swarm: archives locked, hang, slow boot, storage, every 1800 s; 0 % of the calls fail; away for 1 h after a snapshot; after a step: long backup, client work, alert, guest stopped; after a warning: pause, client work; after a pause: repository moves, guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 77200066
name: prod
crs: ha=dynamic,ha-auto-rebalance=1
routes:
  - through: 400
    to: 198.51.100.5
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
      - name: pve-container
        to: 6.0.18
        bytes: 170000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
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
    new-kernel: 6.17.4-2-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
  pve3:
    pve: 9
    memory: 64GiB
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
  pve4:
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
      - name: pve-container
        to: 6.0.18
        bytes: 170000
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface eno1 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports eno1

        auto vmbr1
        iface vmbr1 inet manual
        	bridge-ports none
  pve5:
    pve: 9
    memory: 64GiB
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
      - name: pve-ha-manager
        to: 5.0.8
        bytes: 90000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface nic0 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports nic0
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 3289882189
    on-boot: true
    status: running
    ha: {}
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 7124125861
    on-boot: true
    status: stopped
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 4831768250
    on-boot: true
    status: running
    storage: remote
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 2272160074
    on-boot: true
    status: running
    storage: remote
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 4981177262
    on-boot: true
    status: running
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
  "402":
    kind: qemu
    name: guest402
    on: pve4
    memory: 2969577180
    on-boot: true
    status: running
    storage: remote
  "500":
    kind: lxc
    name: guest500
    on: pve5
    memory: 5981507029
    on-boot: true
    status: running
    ha: {}
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 1690768696
    on-boot: true
    status: stopped
storages:
  remote:
    type: nfs
    server: 198.51.100.5
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: A
        boot-time: 60000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: A
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 360000ms
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: A
        uplink: 74:ac:b9:00:00:01
        boot-time: 180000ms
        never-returns: true
        without-ssh: true
      74:ac:b9:00:00:04:
        type: usw
        name: net3
        model: B
        uplink: 74:ac:b9:00:00:02
        boot-time: 240000ms
        ignores-orders: 3
        never-returns: true
      74:ac:b9:00:00:05:
        type: usw
        name: net4
        model: C
        uplink: 74:ac:b9:00:00:02
        boot-time: 300000ms
      74:ac:b9:00:00:06:
        type: uap
        name: net5
        model: B
        uplink: 74:ac:b9:00:00:05
        newer: 7.2.120.16300
        boot-time: 180000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:05
      pve2:
        - 74:ac:b9:00:00:04
      pve3:
        - 74:ac:b9:00:00:02
      pve4:
        - 74:ac:b9:00:00:04
      pve5:
        - 74:ac:b9:00:00:04
approved: shown
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
    moves_per_target: 2
    memory_reserve_percent: 0
    failed_nodes: 2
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
      "300": shutdown
      "400": shutdown
      "402": shutdown
      all: migrate
  reboot_by: soft
  deactivate_rebalance: true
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
        74:ac:b9:00:00:06: device5
      ssh:
        user: admin
do:
  - when: pve/pve5/rejoin done
    person: pins-previous-kernel
    node: pve5
chance:
  kinds:
    - archives locked
    - hang
    - slow boot
    - storage
  every: 1800000ms
  calls-fail: 0
  absence: 3600000ms
  after:
    step:
      - long backup
      - client work
      - alert
      - guest stopped
    warning:
      - pause
      - pause
      - client work
    pause:
      - repository moves
      - guest repository moves
  timer: true
  starts-over: false
  accepts-plans: true
expect:
  run: finished
