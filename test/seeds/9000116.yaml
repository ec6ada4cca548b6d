# Seed 9000116
# nodes: pve1 (8 packages, a kernel), pve2 (8 packages, a kernel), pve3 (nothing pending); proxroll on pve3
# guests: ct 100 on pve1, vm 101 on pve1, ct 102 on pve1, vm 300 on pve3 deaf, vm 301 on pve3, vm 302 on pve3
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"never","return_guests":true,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","102":"shutdown","300":"shutdown","all":"migrate"},"patch":{}},"reboot_by":"soft","on_repository_change":"continue","repair_dpkg":"always","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"},"backup":{"kind":"pbs","vmid":302,"name":"guest302"},"files":{"kind":"omv","vmid":101,"name":"guest101"}},"windows":["sun 04:00-04:50","sun 05:15-05:49","daily 07:00-02:00"],"time_zone":"UTC","nodes":{"pve3":{"reboot_by":"quick"}}}
# started by the timer, without an approval
# swarm: login, power off, storage, every 1800 s; 0 % of the calls fail; away for 8 h after a snapshot; after a step: long backup, client work, alert; after a warning: cancel; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and the cancelled run must end as cancelled
world: empty
own-node: pve3
seed: 9000116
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
  pve2:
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    storage: nas
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1GiB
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
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - smbd.service
      settings: []
      changes-settings:
        - samba
      work: []
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 3336770263
    on-boot: true
    status: running
    storage: nas
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 3530387568
    on-boot: true
    status: running
    shutdown-time: never
    storage: nas
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 4361380119
    on-boot: true
    status: running
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 4966493841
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
        - name: proxmox-kernel-6.17.4-1-pve-signed
          to: 6.17.4-1
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work: []
storages:
  nas:
    type: nfs
    served-by: 101
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending:
      - name: openmediavault
        from: 8.5.6-1
        to: 8.5.7-1
    services:
      - smbd.service
    settings:
      - nfs
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 1200000ms
        for: 1200000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 4200000ms
        for: 660000ms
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
    failing:
      - nginx
trigger: timer
config:
  drain: when-rebooting
  reboot: never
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
      "100": shutdown
      "102": shutdown
      "300": shutdown
      all: migrate
    patch: {}
  reboot_by: soft
  on_repository_change: continue
  repair_dpkg: always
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
      vmid: 302
      name: guest302
    files:
      snapshot: false
      kind: omv
      vmid: 101
      name: guest101
  windows:
    - sun 04:00-04:50
    - sun 05:15-05:49
    - daily 07:00-02:00
  time_zone: UTC
  nodes:
    pve3:
      reboot_by: quick
chance:
  kinds:
    - login
    - power off
    - storage
  every: 1800000ms
  calls-fail: 0
  absence: 28800000ms
  after:
    step:
      - long backup
      - client work
      - alert
    warning:
      - cancel
    pause:
      - repository moves
  timer: true
  starts-over: false
  edits: guest-hook
expect:
  run: abandoned
