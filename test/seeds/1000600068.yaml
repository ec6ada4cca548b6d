# Seed 1000600068
# nodes: pve1 (5 packages), pve2 (7 packages, a kernel), pve3 (7 packages, a kernel), pve4 (10 packages, a kernel); proxroll on pve3
# guests: ct 100 on pve1, vm 200 on pve2, ct 300 on pve3, vm 301 on pve3 HA, ct 400 on pve4, ct 401 on pve4
# quorum: {"qdevice":{}}
# config: {"drain":"auto","reboot":"never","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate","tag:odd":"restart"},"patch":{"301":{"name":"guest301","update":"recipe:community-scripts"},"type:ct":"never","type:vm":{"snapshot":"keep"},"tag:red":{"snapshot":true},"guest400":{"update":"recipe:community-scripts"}}},"new_kernel":"try-or-block","repair_dpkg":"always","machines":{"backup":{"kind":"pbs","vmid":100,"name":"guest100"},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"upgrade","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3"},"ssh":{"user":"admin"}}},"hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"],"nodes":{"pve3":{}}}
# swarm: apt lock, guest moved, hold, every 1800 s; 0 % of the calls fail; away for 8 h after a snapshot; snapshots fail; after a step: client work, guest stopped, repository moves; after a warning: client work; after a pause: repository moves, version rejected; after a handover: pause, kill
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 1000600068
name: prod
quorum:
  qdevice: {}
rejections:
  - package: docker-ce
    version: "*29.0*"
    machine: "100"
  - package: docker-ce
    version: 5:29.0.0-1
    machine: "400"
nodes:
  pve1:
    pve: 9
    memory: 32GiB
    osds: []
    pending:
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
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    second-address: 10.99.1.1
  pve2:
    pve: 9
    memory: 32GiB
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
    grub-on: /dev/sda2
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    second-address: 10.99.1.2
  pve3:
    pve: 9
    memory: 32GiB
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
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    second-address: 10.99.1.3
  pve4:
    pve: 9
    memory: 32GiB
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    read-only-firmware: true
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    second-address: 10.99.1.4
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 4642545848
    on-boot: true
    status: running
    tags:
      - odd
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
        - name: apparmor
          from: 4.1.0-1
          to: 4.1.0-2
          origin: Debian:13.2/stable
          requests-reboot: true
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 0ms
          for: 360000ms
        - task: backup
          of: tank:vm/105
          after: 300000ms
          for: 840000ms
      update-command:
        upgrades: without-pins
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 5743921784
    on-boot: true
    status: running
    shutdown-time: 360000ms
    tags: []
    pool: prod
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 1329488973
    on-boot: true
    status: running
    tags: []
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 4601649692
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      address: 10.97.0.53
      pending:
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - unbound.service
      update-command:
        upgrades: all
    tags: []
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 1992147805
    on-boot: true
    status: running
    tags:
      - odd
      - blue
    config:
      agent: "1"
    inside:
      address: 10.97.0.54
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
        - name: libxml2
          from: 2.12.7-1
          to: 2.12.7-2
          origin: Debian:13.2/stable
          changelog: unreachable
      services:
        - unbound.service
      update-command:
        upgrades: all
  "401":
    kind: lxc
    name: guest401
    on: pve4
    memory: 1GiB
    on-boot: true
    status: running
    tags:
      - odd
      - blue
    shutdown-time: 480000ms
    pool: lab
storages:
  nightly:
    type: pbs
    server: 10.98.0.100
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: B
        newer: 7.2.120.16300
        boot-time: 60000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 240000ms
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: C
        uplink: 74:ac:b9:00:00:01
        boot-time: 360000ms
      74:ac:b9:00:00:04:
        type: uap
        name: net3
        model: B
        uplink: 74:ac:b9:00:00:01
        boot-time: 180000ms
        loses-answers: 1
    cables:
      pve1:
        - 74:ac:b9:00:00:01
        - 74:ac:b9:00:00:01
      pve2:
        - 74:ac:b9:00:00:02
        - 74:ac:b9:00:00:02
      pve3:
        - 74:ac:b9:00:00:01
        - 74:ac:b9:00:00:01
      pve4:
        - 74:ac:b9:00:00:01
        - "-"
config:
  drain: auto
  reboot: never
  return_guests: true
  limits:
    moves_at_once: 2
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
      tag:odd: restart
    patch:
      "301":
        name: guest301
        update: recipe:community-scripts
      type:ct: never
      type:vm:
        snapshot: keep
      tag:red:
        snapshot: true
      guest400:
        update: recipe:community-scripts
  new_kernel: try-or-block
  repair_dpkg: always
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 100
      name: guest100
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
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
  nodes:
    pve3: {}
do:
  - when: pve/pve1/rejoin done
    node: pve1
    cannot-start:
      - 100
  - when: pve/pve2/rejoin done
    node: pve2
    cannot-start:
      - 200
  - when: pve/pve3/rejoin done
    node: pve3
    cannot-start:
      - 300
      - 301
  - when: pve/pve4/rejoin done
    node: pve4
    cannot-start:
      - 400
      - 401
chance:
  kinds:
    - apt lock
    - guest moved
    - hold
  every: 1800000ms
  calls-fail: 0
  snapshots-fail: true
  takes-rollbacks: true
  absence: 28800000ms
  after:
    step:
      - client work
      - guest stopped
      - repository moves
    warning:
      - client work
    pause:
      - repository moves
      - version rejected
    handover:
      - pause
      - kill
  timer: true
  starts-over: false
expect:
  run: finished
