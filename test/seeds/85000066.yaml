# Seed 85000066
# nodes: pve1 (13 packages, a kernel), pve2 (13 packages, a kernel), pve3 (12 packages, a kernel); proxroll on pve2
# guests: ct 100 on pve1, vm 200 on pve2, ct 201 on pve2 HA, vm 300 on pve3 HA, vm 301 on pve3 HA
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"replica_age_minutes":180,"moves_per_target":1,"memory_reserve_percent":0,"failed_nodes":1,"guests_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","200":"shutdown","all":"migrate"},"patch":{}},"new_kernel":"try","kernel_errors":"pause","upgrade":"security","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"},"backup":{"kind":"pbs","vmid":100,"name":"guest100"}}}
# started by an operator with the plan that was shown
# swarm: boots without a link, boots without guests, boots without storage, clock, guest lock, hang, login, new kernel hangs, old kernel, every 120 s; 0 % of the calls fail; away for 1 h after a snapshot; snapshots fail; after a step: client work, repository moves, guest repository moves; after a warning: alert; after a pause: repository moves, guest repository moves; after a handover: pause, power cycle
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 85000066
name: prod
nodes:
  pve1:
    pve: 9
    memory: 128GiB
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
    storage-room:
      thin:
        total: 150GiB
        free: 80GiB
    thin-metadata-percent:
      thin: 99
  pve2:
    pve: 9
    memory: 128GiB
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    kernels:
      - 6.14.11-5-pve
    storage-room:
      thin:
        total: 150GiB
        free: 1100MiB
    thin-metadata-percent:
      thin: 60
  pve3:
    pve: 9
    memory: 128GiB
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
    storage-room:
      thin:
        total: 150GiB
        free: 1100MiB
    thin-metadata-percent:
      thin: 60
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 38832770005
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: proxmox-backup-server
          from: 4.0.20-1
          to: 4.1.0-1
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work: []
    storage: filer
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 19853565077
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu200
      agent: "1"
    inside:
      answers-after: 60000ms
    storage: filer
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 19112039KiB
    on-boot: true
    status: running
    ha: {}
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 11289482165
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      answers-after: 1800000ms
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 7006300997
    on-boot: true
    status: running
    ha: {}
storages:
  nightly:
    type: pbs
    server: 10.98.0.100
  tank:
    type: zfspool
    content: images,rootdir
  filer:
    type: nfs
    server: 192.0.2.5
  thin:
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
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 480000ms
        for: 60000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 300000ms
        for: 780000ms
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
approved: shown
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    replica_age_minutes: 180
    moves_per_target: 1
    memory_reserve_percent: 0
    failed_nodes: 1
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
      "100": shutdown
      "200": shutdown
      all: migrate
    patch: {}
  new_kernel: try
  kernel_errors: pause
  upgrade: security
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 0
    media:
      kind: linux
      host: 192.0.2.6
    backup:
      snapshot: false
      kind: pbs
      vmid: 100
      name: guest100
chance:
  kinds:
    - boots without a link
    - boots without guests
    - boots without storage
    - clock
    - guest lock
    - hang
    - login
    - new kernel hangs
    - old kernel
  every: 120000ms
  calls-fail: 0
  snapshots-fail: true
  absence: 3600000ms
  after:
    step:
      - client work
      - repository moves
      - guest repository moves
    warning:
      - alert
    pause:
      - repository moves
      - guest repository moves
    handover:
      - pause
      - power cycle
  timer: true
  starts-over: true
  edits: guest-hook
expect:
  run: finished
