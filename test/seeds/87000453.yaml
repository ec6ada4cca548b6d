# Seed 87000453
# nodes: pve1 (11 packages, a kernel), pve2 (9 packages, a kernel), pve3 (nothing pending), pve4 (11 packages, a kernel), pve5 (9 packages, a kernel), pve6 (13 packages, a kernel); proxroll on pve1
# guests: vm 200 on pve2 stopped local, vm 201 on pve2 stopped, ct 300 on pve3 stopped, vm 301 on pve3, vm 302 on pve3, vm 400 on pve4 HA, vm 401 on pve4, ct 402 on pve4 HA, vm 500 on pve5 HA deaf, vm 600 on pve6 HA
# quorum: {}
# config: {"drain":"auto","reboot":"always","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate","type:ct":"shutdown","guest200":"shutdown"},"patch":{}},"new_kernel":"try","on_repository_change":"continue","windows":["sun 04:00-04:37","sun 05:15-05:53","daily 07:00-02:00"],"time_zone":"UTC","hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"],"machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"upgrade","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3","74:ac:b9:00:00:05":"device4","74:ac:b9:00:00:06":"device5"}}},"new_kernel_series_days":60}
# swarm: backup, clock, guest appears, person, qdevice, repository moves, every 45 s; 0 % of the calls fail; away for 1 h after a snapshot; after a step: client work, alert, lists refreshed, version rejected; after a pause: repository moves; after a handover: pause
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 87000453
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
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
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
    esps:
      - 5C1A-93F0
    loader: grub
    second-address: 10.99.1.1
    new-series: 7.0.14-30-pve
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    second-address: 10.99.1.2
    new-series: 7.0.14-30-pve
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    second-address: 10.99.1.3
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    second-address: 10.99.1.4
    new-series: 7.0.14-30-pve
  pve5:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
    grub-on: /dev/sda2
    second-address: 10.99.1.5
    new-series: 7.0.14-30-pve
  pve6:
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
    grub-on: /dev/sda2
    second-address: 10.99.1.6
    new-series: 7.0.14-30-pve
guests:
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 1GiB
    on-boot: true
    status: stopped
    storage: local
    tags:
      - blue
    pool: prod
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 10867601920
    on-boot: true
    status: stopped
    tags: []
    pool: prod
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 2483615182
    on-boot: true
    status: stopped
    tags: []
    pool: prod
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 4291137978
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu301
    tags: []
    pool: lab
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 5780835095
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu302
    tags: []
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 3147866622
    on-boot: true
    status: running
    ha: {}
    tags:
      - red
    pool: prod
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 1GiB
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu401
    tags:
      - blue
    pool: lab
  "402":
    kind: lxc
    name: guest402
    on: pve4
    memory: 3074964572
    on-boot: true
    status: running
    ha: {}
    tags:
      - red
    pool: lab
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 18879207333
    on-boot: true
    status: running
    ha: {}
    shutdown-time: never
    tags: []
    pool: lab
  "600":
    kind: qemu
    name: guest600
    on: pve6
    memory: 7100613290
    on-boot: true
    status: running
    ha: {}
    tags: []
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: C
        newer: 7.2.120.16300
        boot-time: 180000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: B
        uplink: 74:ac:b9:00:00:01
        boot-time: 300000ms
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: A
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 300000ms
      74:ac:b9:00:00:04:
        type: uap
        name: net3
        model: C
        uplink: 74:ac:b9:00:00:02
        boot-time: 360000ms
      74:ac:b9:00:00:05:
        type: usw
        name: net4
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 240000ms
      74:ac:b9:00:00:06:
        type: usw
        name: net5
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 120000ms
        loses-orders: 1
    cables:
      pve1:
        - 74:ac:b9:00:00:01
        - 74:ac:b9:00:00:02
      pve2:
        - 74:ac:b9:00:00:02
        - 74:ac:b9:00:00:05
      pve3:
        - 74:ac:b9:00:00:06
        - 74:ac:b9:00:00:05
      pve4:
        - 74:ac:b9:00:00:06
        - 74:ac:b9:00:00:01
      pve5:
        - 74:ac:b9:00:00:01
        - 74:ac:b9:00:00:01
      pve6:
        - 74:ac:b9:00:00:05
        - 74:ac:b9:00:00:06
config:
  drain: auto
  reboot: always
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
      type:ct: shutdown
      guest200: shutdown
    patch: {}
  new_kernel: try
  on_repository_change: continue
  windows:
    - sun 04:00-04:37
    - sun 05:15-05:53
    - daily 07:00-02:00
  time_zone: UTC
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
        74:ac:b9:00:00:03: device2
        74:ac:b9:00:00:04: device3
        74:ac:b9:00:00:05: device4
        74:ac:b9:00:00:06: device5
  new_kernel_series_days: 60
do:
  - when: start
    regression: hangs-at-boot
    kernel: 7.0.14-30-pve
chance:
  kinds:
    - backup
    - clock
    - guest appears
    - person
    - qdevice
    - repository moves
  every: 45000ms
  calls-fail: 0
  absence: 3600000ms
  after:
    step:
      - client work
      - alert
      - lists refreshed
      - version rejected
    warning: []
    pause:
      - repository moves
    handover:
      - pause
  timer: true
  starts-over: false
expect:
  run: finished
