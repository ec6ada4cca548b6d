# Seed 996030126
# nodes: pve1 (5 packages, a kernel), pve2 (nothing pending), pve3 (12 packages, a kernel), pve4 (13 packages, a kernel); proxroll on pve2
# guests: vm 100 on pve1, vm 101 on pve1, vm 200 on pve2, vm 201 on pve2, vm 300 on pve3, ct 301 on pve3, vm 400 on pve4
# quorum: {"qdevice":{}}
# config: {"drain":"always","reboot":"never","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","301":"shutdown","all":"block","type:vm":"migrate-or-shutdown","type:ct":"migrate-or-shutdown","guest200":"shutdown","guest300":"shutdown","guest400":"shutdown"},"patch":{}},"windows":["sun 05:00-05:32","sun 06:15-06:47","daily 08:00-03:00"],"time_zone":"Europe/Berlin","hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"],"machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"restart","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2"}}},"new_kernel_series_days":0,"nodes":{"pve3":{"reboot":"never","upgrade":"security"}},"timer":"approved-plans"}
# swarm: boots without a link, boots without storage, guest deleted, login, power off, every 120 s; 0.2 % of the calls fail; after a step: client work, guest started, version rejected, patched node gets worse; after a pause: repository moves, version rejected; after a handover: cancel, pause
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 996030126
name: prod
kernel-noise: true
quorum:
  qdevice: {}
nodes:
  pve1:
    pve: 9
    memory: 32GiB
    osds: []
    new-kernel: 7.0.14-30-pve
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface nic0 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports nic0
    redundant-storage:
      - drbd
    resync-time: 240000ms
    second-address: 10.99.1.1
    storage-room:
      thin:
        total: 150GiB
        free: 1MiB
    thin-metadata-percent:
      thin: 3
    new-series: 7.0.14-30-pve
    installed:
      pve-container: 6.1.28
      pve-ha-manager: 5.2.8
      pve-manager: 9.3.1
      pve-qemu-kvm: 11.1.3-1
      qemu-server: 9.2.24
      multipath-tools: 0.11.1-2
      nvme-cli: 2.13-2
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: lxc-pve
        to: 7.0.0-1
        bytes: 1900000
  pve2:
    pve: 9
    memory: 32GiB
    osds: []
    pending: []
    redundant-storage:
      - drbd
    resync-time: 240000ms
    second-address: 10.99.1.2
    storage-room:
      thin:
        total: 150GiB
        free: 0
    thin-metadata-percent:
      thin: 99
  pve3:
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
    reboot-required:
      - libc6
    redundant-storage:
      - drbd
    resync-time: 240000ms
    second-address: 10.99.1.3
    storage-room:
      thin:
        total: 150GiB
        free: 1100MiB
    thin-metadata-percent:
      thin: 3
    new-series: 7.0.14-30-pve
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
    redundant-storage:
      - drbd
    resync-time: 240000ms
    second-address: 10.99.1.4
    storage-room:
      thin:
        total: 150GiB
        free: 0
    thin-metadata-percent:
      thin: 3
    new-series: 7.0.14-30-pve
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 5176986204
    on-boot: true
    status: running
    tags:
      - blue
    pool: lab
    config:
      uid: uuuuuuuuuuuuuuuuu100
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    tags:
      - red
    pool: lab
    config:
      uid: uuuuuuuuuuuuuuuuu101
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 1249179224
    on-boot: true
    status: running
    storage: nas
    tags: []
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 3401131796
    on-boot: true
    status: running
    tags:
      - red
    pool: prod
    config:
      usb0: host=1-2
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 5021738813
    on-boot: true
    status: running
    storage: nas
    tags:
      - red
    pool: lab
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 2597635756
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu301
    storage: nas
    tags: []
    pool: lab
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 1657850896
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu400
    storage: nas
    tags: []
storages:
  nas:
    type: nfs
    shared: true
    served-by: 100
  thin:
    type: lvmthin
    content: images,rootdir
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: ugw
        name: net0
        model: A
        boot-time: 180000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: A
        uplink: 74:ac:b9:00:00:01
        boot-time: 360000ms
        never-returns: true
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: A
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 240000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:01
        - 74:ac:b9:00:00:02
      pve2:
        - 74:ac:b9:00:00:02
        - "-"
      pve3:
        - 74:ac:b9:00:00:02
        - 74:ac:b9:00:00:02
      pve4:
        - 74:ac:b9:00:00:02
        - "-"
config:
  drain: always
  reboot: never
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
  guests:
    policy:
      "100": shutdown
      "301": shutdown
      all: block
      type:vm: migrate-or-shutdown
      type:ct: migrate-or-shutdown
      guest200: shutdown
      guest300: shutdown
      guest400: shutdown
    patch: {}
  windows:
    - sun 05:00-05:32
    - sun 06:15-06:47
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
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
  new_kernel_series_days: 0
  nodes:
    pve3:
      reboot: never
      upgrade: security
  timer: approved-plans
chance:
  kinds:
    - boots without a link
    - boots without storage
    - guest deleted
    - login
    - power off
  every: 120000ms
  calls-fail: 0.002
  after:
    step:
      - client work
      - guest started
      - version rejected
      - patched node gets worse
    warning: []
    pause:
      - repository moves
      - version rejected
    handover:
      - cancel
      - pause
  timer: true
  starts-over: false
expect:
  run: finished
