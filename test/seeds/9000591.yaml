# Seed 9000591
# nodes: pve1 (13 packages, a kernel, OSDs 0 1), pve2 (12 packages, a kernel, OSDs 2 3), pve3 (14 packages, a kernel, OSDs 4 5), pve4 (13 packages, a kernel, OSDs 6 7), pve5 (14 packages, OSDs 8 9); proxroll on pve5; Ceph: {"monitors":["pve3","pve4","pve5"],"outdated":["pve4","osd.5"]}
# guests: vm 100 on pve1, vm 101 on pve1, ct 200 on pve2 deaf, ct 201 on pve2, vm 202 on pve2 deaf, ct 300 on pve3 deaf, vm 400 on pve4 deaf, vm 401 on pve4, vm 402 on pve4, ct 500 on pve5 stopped local, vm 501 on pve5, vm 502 on pve5
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","200":"shutdown","201":"shutdown","202":"shutdown","300":"shutdown","400":"shutdown","401":"shutdown","402":"shutdown","500":"shutdown","501":"shutdown","502":"shutdown","all":"migrate","tag:odd":"shutdown"},"patch":{}},"new_kernel":"try","reboot_by":"auto","clean_up":"autoremove","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"},"files":{"kind":"omv","vmid":202,"name":"guest202","snapshot":"keep"}},"attempts":{"refresh":3,"fetch":1,"guest":1,"upgrade":3,"reboot":2,"other":2},"windows":["sun 04:00-04:35","sun 05:15-05:47","daily 07:00-02:00"],"time_zone":"UTC","alertmanager":{"server":"http://192.0.2.9:9093","wait_for":["DiskFailing"]},"timer":"approved-plans"}
# started by the timer, with an approval
# swarm: backup, power off, qdevice, storage, every 1800 s; 0 % of the calls fail; away for 3 h after a snapshot; after a step: power cycle, client work, alert, guest started, guest repository moves; after a pause: guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve5
seed: 9000591
name: prod
ceph:
  monitors:
    - pve3
    - pve4
    - pve5
  outdated:
    - pve4
    - osd.5
alertmanager: 192.0.2.9:9093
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
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: ceph-common
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mon
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mgr
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-osd
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mds
        from: 19.2.3-pve1
        to: 19.2.4-pve1
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
  pve2:
    pve: 9
    memory: 128GiB
    osds:
      - 2
      - 3
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: ceph-common
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mon
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mgr
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-osd
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mds
        from: 19.2.3-pve1
        to: 19.2.4-pve1
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/mapper/pve-root
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
  pve3:
    pve: 9
    memory: 128GiB
    osds:
      - 4
      - 5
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
      - name: ceph-common
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mon
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mgr
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-osd
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mds
        from: 19.2.3-pve1
        to: 19.2.4-pve1
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
  pve4:
    pve: 9
    memory: 128GiB
    osds:
      - 6
      - 7
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
      - name: ceph-common
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mon
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mgr
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-osd
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mds
        from: 19.2.3-pve1
        to: 19.2.4-pve1
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    unused:
      - libunused1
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: ceph-common
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mon
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mgr
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-osd
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mds
        from: 19.2.3-pve1
        to: 19.2.4-pve1
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: lost
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 12083198480
    on-boot: true
    status: running
    tags:
      - odd
    storage: nas
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 6490750117
    on-boot: true
    status: running
    storage: nas
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 6790716263
    on-boot: true
    status: running
    shutdown-time: never
    tags:
      - odd
    storage: nas
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 13507218485
    on-boot: true
    status: running
    tags:
      - odd
    storage: nas
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 4412374343
    on-boot: true
    status: running
    shutdown-time: never
    tags:
      - odd
    config:
      agent: "1"
    inside:
      product: omv
      pending: []
      services:
        - smbd.service
      settings: []
      changes-settings:
        - samba
      work:
        - writer: alice
          of: /srv/data/report.odt
          after: 780000ms
          for: 840000ms
      failing: []
    storage: filer
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 20004927370
    on-boot: true
    status: running
    shutdown-time: never
    storage: nas
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 2199107598
    on-boot: true
    status: running
    shutdown-time: never
    tags:
      - odd
    storage: nas
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 3815997795
    on-boot: true
    status: running
    storage: nas
  "402":
    kind: qemu
    name: guest402
    on: pve4
    memory: 14741746833
    on-boot: true
    status: running
    tags:
      - odd
    storage: nas
  "500":
    kind: lxc
    name: guest500
    on: pve5
    memory: 13432687527
    on-boot: true
    status: stopped
    storage: local
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 13108015633
    on-boot: true
    status: running
    tags:
      - odd
    storage: nas
  "502":
    kind: qemu
    name: guest502
    on: pve5
    memory: 2391880348
    on-boot: true
    status: running
    storage: nas
storages:
  nas:
    type: nfs
    served-by: 202
  filer:
    type: nfs
    server: 192.0.2.5
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending:
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work: []
    failing:
      - openmediavault
  192.0.2.6:
    name: media
    pending:
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - nginx.service
      - unbound.service
trigger: timer
approved: stored
config:
  drain: auto
  reboot: when-needed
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
      "100": shutdown
      "101": shutdown
      "200": shutdown
      "201": shutdown
      "202": shutdown
      "300": shutdown
      "400": shutdown
      "401": shutdown
      "402": shutdown
      "500": shutdown
      "501": shutdown
      "502": shutdown
      all: migrate
      tag:odd: shutdown
    patch: {}
  new_kernel: try
  reboot_by: auto
  clean_up: autoremove
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 0
    media:
      kind: linux
      host: 192.0.2.6
    files:
      kind: omv
      vmid: 202
      name: guest202
      snapshot: keep
  attempts:
    refresh: 3
    fetch: 1
    guest: 1
    upgrade: 3
    reboot: 2
    other: 2
  windows:
    - sun 04:00-04:35
    - sun 05:15-05:47
    - daily 07:00-02:00
  time_zone: UTC
  alertmanager:
    server: http://192.0.2.9:9093
    wait_for:
      - DiskFailing
  timer: approved-plans
chance:
  kinds:
    - backup
    - power off
    - qdevice
    - storage
  every: 1800000ms
  calls-fail: 0
  absence: 10800000ms
  after:
    step:
      - power cycle
      - client work
      - alert
      - guest started
      - guest repository moves
    warning: []
    pause:
      - guest repository moves
  timer: true
  starts-over: false
expect:
  run: finished
