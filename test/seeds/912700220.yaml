# Seed 912700220
# nodes: pve1 (8 packages, a kernel), pve2 (9 packages, a kernel), pve3 (nothing pending), pve4 (7 packages, a kernel); proxroll on pve2
# guests: ct 200 on pve2 local, vm 201 on pve2, vm 202 on pve2 HA
# quorum: {"qdevice":{}}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"200":"shutdown","201":"shutdown","202":"shutdown","all":"migrate-or-shutdown"},"patch":{}},"new_kernel":"try-or-block","reboot_by":"quick","deactivate_proxlb":true,"clean_up":"autoremove","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"},"backup":{"kind":"pbs","vmid":202,"name":"guest202"},"pi":{"kind":"linux","host":"10.99.0.250"},"files":{"kind":"omv","vmid":200,"name":"guest200"}},"windows":["sun 04:00-04:34","sun 05:15-05:50","daily 07:00-02:00"],"time_zone":"UTC","new_kernel_series_days":0}
# started by an operator with the plan that was shown
# swarm: boots without guests, flapping, guest appears, hang, link, power cycle, qdevice, every 120 s; 0 % of the calls fail; away for 168 h after a snapshot; snapshots fail; pools misbehave; after a step: ceph rebalances, long backup, client work, alert, second run, repository moves, manual shutdown; after a pause: timer, repository moves, guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 912700220
name: prod
kernel-noise: true
quorum:
  qdevice: {}
nodes:
  pve1:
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    read-only-firmware: true
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    proxlb: true
    unused:
      - libunused1
    kernels:
      - 6.14.11-5-pve
    storage-room:
      tight:
        total: 40GiB
        free: 5GiB
    thin-profile-threshold:
      tight: 90
    new-series: 7.0.14-30-pve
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
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: lost
    unused:
      - libunused1
    storage-room:
      tight:
        total: 40GiB
        free: 3GiB
    new-series: 7.0.14-30-pve
  pve3:
    pve: 9
    memory: 32GiB
    osds: []
    pending: []
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
    storage-room:
      tight:
        total: 40GiB
        free: 5GiB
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
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    unused:
      - libunused1
    storage-room:
      tight:
        total: 40GiB
        free: 5GiB
    new-series: 7.0.14-30-pve
guests:
  "200":
    storage: local
    kind: lxc
    name: guest200
    on: pve2
    memory: 2413707396
    on-boot: true
    status: running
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
      services:
        - smbd.service
      settings: []
      changes-settings:
        - samba
      work: []
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    storage: nas
    config:
      usb0: host=1-2
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
      usb0: host=1-2
    inside:
      product: pbs
      pending: []
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work: []
    storage: nas
storages:
  nightly:
    type: pbs
    server: 10.98.0.202
  nas:
    type: nfs
    shared: true
    served-by: 200
  tight:
    type: lvmthin
    content: images,rootdir
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending:
      - name: openmediavault
        from: 8.5.6-1
        to: 8.5.7-1
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
      - name: libxml2
        from: 2.12.7-1
        to: 2.12.7-2
        origin: Debian:13.2/stable
        changelog: unreachable
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 600000ms
        for: 360000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 60000ms
        for: 120000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 540000ms
        for: 540000ms
    failing:
      - openmediavault
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
    services:
      - nginx.service
  10.99.0.250:
    name: pi
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
      - name: libexpat1
        source: expat
        from: 2.7.1-2
        to: 2.7.1-2+deb13u1
        origin: Debian:13.2/stable
        changelog:
          - CVE-2026-1111
    services:
      - nginx.service
      - unbound.service
approved: shown
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "200": shutdown
      "201": shutdown
      "202": shutdown
      all: migrate-or-shutdown
    patch: {}
  new_kernel: try-or-block
  reboot_by: quick
  deactivate_proxlb: true
  clean_up: autoremove
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
    backup:
      snapshot: false
      kind: pbs
      vmid: 202
      name: guest202
    pi:
      kind: linux
      host: 10.99.0.250
    files:
      snapshot: false
      kind: omv
      vmid: 200
      name: guest200
  windows:
    - sun 04:00-04:34
    - sun 05:15-05:50
    - daily 07:00-02:00
  time_zone: UTC
  new_kernel_series_days: 0
do:
  - when: start
    regression: logs-error
    kernel: 6.17.4-2-pve
    after: 90s
    says: "e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang"
chance:
  kinds:
    - boots without guests
    - flapping
    - guest appears
    - hang
    - link
    - power cycle
    - qdevice
  every: 120000ms
  calls-fail: 0
  snapshots-fail: true
  pools-misbehave: true
  absence: 604800000ms
  after:
    step:
      - ceph rebalances
      - long backup
      - client work
      - alert
      - second run
      - repository moves
      - manual shutdown
    warning: []
    pause:
      - timer
      - repository moves
      - guest repository moves
    handover: []
  timer: true
  starts-over: true
expect:
  run: finished
