# Seed 81000179
# nodes: pve1 (12 packages, a kernel), pve2 (11 packages, a kernel), pve3 (10 packages, a kernel), pve4 (11 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1, vm 101 on pve1, ct 200 on pve2, ct 201 on pve2 local deaf, vm 202 on pve2, vm 300 on pve3, vm 400 on pve4, vm 401 on pve4 local, vm 402 on pve4
# quorum: {"qdevice":{}}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2,"guests_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"201":"shutdown","401":"shutdown","all":"restart","tag:odd":"restart"},"patch":{}},"repair_dpkg":"always","clean_up":"autoremove","machines":{"backup":{"kind":"pbs","vmid":100,"name":"guest100"},"pi":{"kind":"linux","host":"10.99.0.250"},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"upgrade","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2"},"ssh":{"user":"admin"}}},"alertmanager":{"server":"http://192.0.2.9:9093","wait_for":["DiskFailing"]},"after_first_node":"wait-for-new-kernel"}
# swarm: guest appears, guest moved, old kernel, repository moves, slow boot, storage, every 1800 s; 0 % of the calls fail; away for 8 h after a snapshot; after a step: ceph rebalances, client work, alert, alertmanager down, lists refreshed; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 81000179
name: prod
quorum:
  qdevice: {}
alertmanager: 192.0.2.9:9093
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
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: lxc-pve
        to: 7.0.0-1
        bytes: 1900000
      - name: pve-container
        to: 6.1.28
        bytes: 180000
      - name: pve-ha-manager
        to: 5.2.8
        bytes: 110000
      - name: pve-manager
        to: 9.3.1
        bytes: 4700000
        needs:
          - multipath-tools
          - nvme-cli
      - name: pve-qemu-kvm
        to: 11.1.3-1
        bytes: 34000000
      - name: qemu-server
        to: 9.2.24
        bytes: 430000
      - name: multipath-tools
        to: 0.11.1-2
        bytes: 400000
      - name: nvme-cli
        to: 2.13-2
        bytes: 800000
    new-kernel: 7.0.14-30-pve
    second-address: 10.99.1.1
    storage-room:
      thin:
        total: 150GiB
        free: 1100MiB
    thin-metadata-percent:
      thin: 99
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: lxc-pve
        to: 7.0.0-1
        bytes: 1900000
      - name: pve-container
        to: 6.1.28
        bytes: 180000
      - name: pve-ha-manager
        to: 5.2.8
        bytes: 110000
      - name: pve-manager
        to: 9.3.1
        bytes: 4700000
        needs:
          - multipath-tools
          - nvme-cli
      - name: pve-qemu-kvm
        to: 11.1.3-1
        bytes: 34000000
      - name: qemu-server
        to: 9.2.24
        bytes: 430000
      - name: multipath-tools
        to: 0.11.1-2
        bytes: 400000
      - name: nvme-cli
        to: 2.13-2
        bytes: 800000
    new-kernel: 7.0.14-30-pve
    unused:
      - libunused1
    second-address: 10.99.1.2
    storage-room:
      thin:
        total: 150GiB
        free: 1MiB
    thin-metadata-percent:
      thin: 99
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: lxc-pve
        to: 7.0.0-1
        bytes: 1900000
      - name: pve-container
        to: 6.1.28
        bytes: 180000
      - name: pve-ha-manager
        to: 5.2.8
        bytes: 110000
      - name: pve-manager
        to: 9.3.1
        bytes: 4700000
        needs:
          - multipath-tools
          - nvme-cli
      - name: pve-qemu-kvm
        to: 11.1.3-1
        bytes: 34000000
      - name: qemu-server
        to: 9.2.24
        bytes: 430000
      - name: multipath-tools
        to: 0.11.1-2
        bytes: 400000
      - name: nvme-cli
        to: 2.13-2
        bytes: 800000
    new-kernel: 7.0.14-30-pve
    unused:
      - libunused1
    second-address: 10.99.1.3
    storage-room:
      thin:
        total: 150GiB
        free: 1MiB
    thin-metadata-percent:
      thin: 99
  pve4:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: lxc-pve
        to: 7.0.0-1
        bytes: 1900000
      - name: pve-container
        to: 6.1.28
        bytes: 180000
      - name: pve-ha-manager
        to: 5.2.8
        bytes: 110000
      - name: pve-manager
        to: 9.3.1
        bytes: 4700000
        needs:
          - multipath-tools
          - nvme-cli
      - name: pve-qemu-kvm
        to: 11.1.3-1
        bytes: 34000000
      - name: qemu-server
        to: 9.2.24
        bytes: 430000
      - name: multipath-tools
        to: 0.11.1-2
        bytes: 400000
      - name: nvme-cli
        to: 2.13-2
        bytes: 800000
    new-kernel: 7.0.14-30-pve
    unused:
      - libunused1
    second-address: 10.99.1.4
    storage-room:
      thin:
        total: 150GiB
        free: 1MiB
    thin-metadata-percent:
      thin: 3
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 6434282970
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu100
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
      work: []
    shutdown-time: 360000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 3655126114
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu101
    shutdown-time: 300000ms
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 3847894634
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu200
    shutdown-time: 300000ms
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 2378501648
    on-boot: true
    status: running
    storage: local
    shutdown-time: never
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 4276319096
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu202
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 12783722976
    on-boot: true
    status: running
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 5144400848
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu400
    tags:
      - odd
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 2547489032
    on-boot: true
    status: running
    storage: local
  "402":
    kind: qemu
    name: guest402
    on: pve4
    memory: 6636481980
    on-boot: true
    status: running
storages:
  nightly:
    type: pbs
    server: 10.98.0.100
  thin:
    type: lvmthin
    content: images,rootdir
machines:
  10.99.0.250:
    name: pi
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - nginx.service
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: ugw
        name: net0
        model: C
        newer: 7.2.120.16300
        boot-time: 240000ms
        loses-answers: 1
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 180000ms
      74:ac:b9:00:00:03:
        type: usw
        name: net2
        model: B
        uplink: 74:ac:b9:00:00:01
        boot-time: 300000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:03
        - 74:ac:b9:00:00:03
      pve2:
        - 74:ac:b9:00:00:01
        - "-"
      pve3:
        - 74:ac:b9:00:00:02
        - 74:ac:b9:00:00:03
      pve4:
        - 74:ac:b9:00:00:03
        - 74:ac:b9:00:00:03
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 2
    guests_at_once: 2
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
      "401": shutdown
      all: restart
      tag:odd: restart
    patch: {}
  repair_dpkg: always
  clean_up: autoremove
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 100
      name: guest100
    pi:
      kind: linux
      host: 10.99.0.250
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
      ssh:
        user: admin
  alertmanager:
    server: http://192.0.2.9:9093
    wait_for:
      - DiskFailing
  after_first_node: wait-for-new-kernel
chance:
  kinds:
    - guest appears
    - guest moved
    - old kernel
    - repository moves
    - slow boot
    - storage
  every: 1800000ms
  calls-fail: 0
  absence: 28800000ms
  after:
    step:
      - ceph rebalances
      - client work
      - alert
      - alertmanager down
      - lists refreshed
    warning: []
    pause:
      - repository moves
  timer: true
  starts-over: false
expect:
  run: finished
