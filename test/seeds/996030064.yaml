# Seed 996030064
# nodes: pve1 (11 packages, a kernel), pve2 (12 packages, a kernel), pve3 (nothing pending), pve4 (10 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1, vm 101 on pve1, vm 102 on pve1, ct 300 on pve3 HA, vm 301 on pve3 stopped, ct 400 on pve4 HA, vm 401 on pve4, vm 402 on pve4
# quorum: {"qdevice":{}}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","102":"shutdown","300":"shutdown","401":"shutdown","402":"shutdown","all":"migrate-or-shutdown"},"patch":{}},"nodes":{"pve3":{"patch":false}},"deactivate_rebalance":true,"windows":["sun 05:00-05:35","sun 06:15-07:08","daily 08:00-03:00"],"time_zone":"Europe/Berlin","machines":{"files":{"kind":"omv","vmid":300,"name":"guest300"}},"new_kernel_series_days":60}
# started by the timer, without an approval
# swarm: ceph rebalances, flapping, no fast restart, torn, every 1800 s; 0 % of the calls fail; after a step: pause, power cycle, long backup, client work, alert; after a warning: pause, client work; after a pause: guest repository moves, version rejected; after a handover: cancel
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 996030064
name: prod
kernel-noise: true
quorum:
  qdevice: {}
crs: ha=dynamic,ha-auto-rebalance=1
routes:
  - through: 401
    to: 198.51.100.5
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
    corosync-links: 2
    new-series: 7.0.14-30-pve
  pve2:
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
    corosync-links: 2
    new-series: 7.0.14-30-pve
  pve3:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    corosync-links: 2
  pve4:
    pve: 9
    memory: 128GiB
    osds: []
    pending:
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
    corosync-links: 2
    new-series: 7.0.14-30-pve
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 7781852209
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu100
    storage: nas
    shutdown-time: 240000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1265400174
    on-boot: true
    status: running
    storage: nas
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 12361077898
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu102
    storage: nas
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 2842001669
    on-boot: true
    status: running
    ha: {}
    shutdown-time: 420000ms
    config:
      agent: "1"
    inside:
      product: omv
      pending:
        - name: openmediavault
          from: 8.5.6-1
          to: 8.5.7-1
        - name: libssl3t64
          source: openssl
          from: 3.5.1-1
          to: 3.5.1-1+deb13u1
          origin: Debian-Security:13/stable-security
        - name: libxml2
          from: 2.12.7-1
          to: 2.12.7-2
          origin: Debian:13.2/stable
          changelog: unreachable
      services:
        - smbd.service
      settings: []
      changes-settings:
        - samba
      work:
        - writer: alice
          of: /srv/data/report.odt
          after: 2400000ms
          for: 660000ms
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 7757521658
    on-boot: true
    status: stopped
    config:
      uid: uuuuuuuuuuuuuuuuu301
    shutdown-time: 420000ms
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 5787786542
    on-boot: true
    status: running
    ha: {}
    config:
      uid: uuuuuuuuuuuuuuuuu400
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 11466302673
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu401
      usb0: host=1-2
  "402":
    kind: qemu
    name: guest402
    on: pve4
    memory: 12197707011
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu402
      usb0: host=1-2
    storage: nas
    shutdown-time: 480000ms
storages:
  nas:
    type: nfs
    shared: true
    served-by: 300
  remote:
    type: nfs
    server: 198.51.100.5
trigger: timer
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 3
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
      "101": shutdown
      "102": shutdown
      "300": shutdown
      "401": shutdown
      "402": shutdown
      all: migrate-or-shutdown
    patch: {}
  nodes:
    pve3:
      patch: false
  deactivate_rebalance: true
  windows:
    - sun 05:00-05:35
    - sun 06:15-07:08
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  machines:
    files:
      snapshot: false
      kind: omv
      vmid: 300
      name: guest300
  new_kernel_series_days: 60
chance:
  kinds:
    - ceph rebalances
    - flapping
    - no fast restart
    - torn
  every: 1800000ms
  calls-fail: 0
  after:
    step:
      - pause
      - power cycle
      - long backup
      - client work
      - alert
    warning:
      - pause
      - client work
    pause:
      - guest repository moves
      - version rejected
    handover:
      - cancel
  timer: true
  starts-over: true
expect:
  run: finished
