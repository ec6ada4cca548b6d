# Seed 82000104
# nodes: pve1 (9 packages, OSDs 0 1), pve2 (6 packages, a kernel, OSDs 2 3), pve3 (5 packages, a kernel, OSDs 4 5), pve4 (8 packages, a kernel, OSDs 6 7), pve5 (8 packages, a kernel, OSDs 8 9), pve6 (8 packages, a kernel, OSDs 10 11); proxroll on pve4; Ceph: {"monitors":["pve4","pve5","pve6"],"managers":["pve4","pve3"],"mds":["pve3","pve1"],"outdated":["pve4","osd.11"],"rebalancingMs":480000}
# guests: ct 100 on pve1, ct 101 on pve1 stopped, ct 300 on pve3, vm 301 on pve3 deaf, ct 302 on pve3, vm 400 on pve4, vm 500 on pve5, vm 501 on pve5, ct 600 on pve6, vm 601 on pve6, ct 602 on pve6
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":240},"guests":{"policy":{"100":"shutdown","300":"shutdown","301":"shutdown","302":"shutdown","400":"shutdown","500":"shutdown","501":"shutdown","600":"shutdown","602":"shutdown","all":"shutdown"},"canaries":{"300":"guest300"}},"new_kernel":"try","nodes":{"pve6":{"patch":false}},"repair_dpkg":"always","windows":["sun 05:00-05:35","sun 06:15-07:00","daily 08:00-03:00"],"time_zone":"Europe/Berlin","new_kernel_series_days":60,"timer":"approved-plans"}
# swarm: boots without guests, guest lock, hold, link, login, storage, every 1800 s; 0 % of the calls fail; snapshots fail; after a step: long backup, client work, alert, alertmanager down, guest repository moves, patched node gets worse; after a warning: alert; after a pause: cancel, guest repository moves
intent: A cancelled run must not be blamed for an OSD that has crashed by itself
world: empty
own-node: pve4
seed: 82000104
name: prod
ceph:
  monitors:
    - pve4
    - pve5
    - pve6
  managers:
    - pve4
    - pve3
  mds:
    - pve3
    - pve1
  outdated:
    - pve4
    - osd.11
  rebalancing-time: 480000ms
nodes:
  pve1:
    pve: 9
    memory: 128GiB
    osds:
      - 0
      - 1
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    files:
      /etc/fstab: |
        10.98.1.144:/export/films /srv/films nfs noauto,x-systemd.automount 0 0
    storage-room:
      thin:
        total: 150GiB
        free: 1100MiB
    thin-metadata-percent:
      thin: 60
  pve2:
    pve: 9
    memory: 128GiB
    osds:
      - 2
      - 3
    pending:
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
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
    files:
      /etc/fstab: |
        10.98.1.144:/export/films /srv/films nfs noauto,x-systemd.automount 0 0
    storage-room:
      thin:
        total: 150GiB
        free: 0
    thin-metadata-percent:
      thin: 60
    new-series: 7.0.14-30-pve
  pve3:
    pve: 9
    memory: 128GiB
    osds:
      - 4
      - 5
    grub-on: /dev/sda2
    files:
      /etc/fstab: |
        10.98.1.144:/export/films /srv/films nfs noauto,x-systemd.automount 0 0
    storage-room:
      thin:
        total: 150GiB
        free: 0
    thin-metadata-percent:
      thin: 60
    new-series: 7.0.14-30-pve
    installed:
      libpve-common-perl: 9.1.1
      pve-qemu-kvm: 10.1.2-4
      qemu-server: 9.1.1
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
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
  pve4:
    pve: 9
    memory: 128GiB
    osds:
      - 6
      - 7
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
    files:
      /etc/fstab: |
        10.98.1.144:/export/films /srv/films nfs noauto,x-systemd.automount 0 0
    storage-room:
      thin:
        total: 150GiB
        free: 80GiB
    thin-metadata-percent:
      thin: 3
    new-series: 7.0.14-30-pve
  pve5:
    pve: 9
    memory: 128GiB
    osds:
      - 8
      - 9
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
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    files:
      /etc/fstab: |
        10.98.1.144:/export/films /srv/films nfs noauto,x-systemd.automount 0 0
    storage-room:
      thin:
        total: 150GiB
        free: 5GiB
    thin-metadata-percent:
      thin: 60
    new-series: 7.0.14-30-pve
  pve6:
    pve: 9
    memory: 128GiB
    osds:
      - 10
      - 11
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
      /etc/fstab: |
        10.98.1.144:/export/films /srv/films nfs noauto,x-systemd.automount 0 0
    storage-room:
      thin:
        total: 150GiB
        free: 1100MiB
    thin-metadata-percent:
      thin: 3
    new-series: 7.0.14-30-pve
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 18890101573
    on-boot: true
    status: running
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 8231290133
    on-boot: true
    status: stopped
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 14701759640
    on-boot: true
    status: running
    config:
      mp0: /srv/films/new,mp=/data
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 13139670812
    on-boot: true
    status: running
    shutdown-time: never
    storage: nas
  "302":
    kind: lxc
    name: guest302
    on: pve3
    memory: 14287488295
    on-boot: true
    status: running
    storage: nas
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 26061224778
    on-boot: true
    status: running
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 8284519093
    on-boot: true
    status: running
    storage: nas
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 14621328160
    on-boot: true
    status: running
    storage: nas
  "600":
    kind: lxc
    name: guest600
    on: pve6
    memory: 9043102325
    on-boot: true
    status: running
    storage: nas
  "601":
    kind: qemu
    name: guest601
    on: pve6
    memory: 2596539761
    on-boot: true
    status: running
  "602":
    kind: lxc
    name: guest602
    on: pve6
    memory: 12629208849
    on-boot: true
    status: running
    storage: nas
storages:
  nas:
    type: nfs
    served-by: 100
  thin:
    type: lvmthin
    content: images,rootdir
config:
  drain: auto
  reboot: when-needed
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
    run: 240
  guests:
    policy:
      "100": shutdown
      "300": shutdown
      "301": shutdown
      "302": shutdown
      "400": shutdown
      "500": shutdown
      "501": shutdown
      "600": shutdown
      "602": shutdown
      all: shutdown
    canaries:
      "300": guest300
  new_kernel: try
  nodes:
    pve6:
      patch: false
  repair_dpkg: always
  windows:
    - sun 05:00-05:35
    - sun 06:15-07:00
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  new_kernel_series_days: 60
  timer: approved-plans
do:
  - when: start
    person: ignores-windows
chance:
  kinds:
    - boots without guests
    - guest lock
    - hold
    - link
    - login
    - storage
  every: 1800000ms
  calls-fail: 0
  snapshots-fail: true
  takes-rollbacks: true
  after:
    step:
      - long backup
      - client work
      - alert
      - alertmanager down
      - guest repository moves
      - patched node gets worse
    warning:
      - alert
    pause:
      - cancel
      - guest repository moves
    handover: []
  timer: true
  starts-over: true
expect:
  run: abandoned
