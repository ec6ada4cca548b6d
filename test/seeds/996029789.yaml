# Seed 996029789
# nodes: pve1 (nothing pending), pve2 (9 packages), pve3 (9 packages, a kernel); proxroll on pve2
# guests: ct 100 on pve1 HA, vm 101 on pve1 HA, vm 200 on pve2 HA, vm 201 on pve2, ct 202 on pve2 HA deaf, vm 300 on pve3 stopped
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"replica_age_minutes":30,"extra_moves":2,"guests_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"block","type:vm":"migrate","type:ct":"migrate","pool:lab":"shutdown","tag:red":"migrate","tag:odd":"block"},"patch":{},"canaries":{"300":"guest300"}},"reboot_by":"quick","nodes":{"pve1":{"patch":false}},"deactivate_rebalance":true,"on_repository_change":"continue","repair_dpkg":"always","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6","upgrade":"command","update":"update","checks":["tcp://:80"]},"backup":{"kind":"pbs","vmid":202,"name":"guest202"}},"attempts":{"refresh":4,"fetch":3,"guest":2,"upgrade":3,"reboot":4,"other":1},"timer":"approved-plans"}
# swarm: boots without guests, boots without storage, login, next boot, every 1800 s; 0 % of the calls fail; away for 168 h after a snapshot; after a step: client work, guest started, lists refreshed, version rejected; after a pause: timer; after a handover: pause
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 996029789
name: prod
kernel-noise: true
crs: ha=dynamic,ha-auto-rebalance=1
nodes:
  pve1:
    pve: 9
    memory: 32GiB
    osds: []
    pending: []
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    kernels:
      - 6.14.11-5-pve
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: lost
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    kernels:
      - 6.14.11-5-pve
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 2455353738
    on-boot: true
    status: running
    ha: {}
    tags: []
    pool: prod
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1479666145
    on-boot: true
    status: running
    ha: {}
    shutdown-time: 240000ms
    tags: []
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 3810658494
    on-boot: true
    status: running
    ha: {}
    shutdown-time: 480000ms
    tags:
      - blue
    pool: prod
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 3204826136
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve1:
        age: 2640000ms
    tags: []
    pool: lab
  "202":
    kind: lxc
    name: guest202
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
    shutdown-time: never
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: proxmox-backup-server
          from: 4.0.20-1
          to: 4.1.0-1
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
        usb: type=read-only,message=disk is away
      work:
        - task: backup
          of: tank:vm/105
          after: 120000ms
          for: 300000ms
    tags:
      - red
    pool: prod
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 4568142690
    on-boot: true
    status: stopped
    storage: tank
    disk: 8GiB
    replicas:
      pve2:
        age: 4080000ms
    tags: []
    pool: lab
storages:
  nightly:
    type: pbs
    server: 10.98.0.202
  tank:
    type: zfspool
    content: images,rootdir
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending:
      - name: openmediavault
        from: 8.5.6-1
        to: 8.5.7-1
      - name: apparmor
        from: 4.1.0-1
        to: 4.1.0-2
        origin: Debian:13.2/stable
        requests-reboot: true
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 840000ms
        for: 660000ms
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: libssl3t64
        source: openssl
        from: 3.5.1-1
        to: 3.5.1-1+deb13u1
        origin: Debian-Security:13/stable-security
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
    services:
      - nginx.service
    system: arch
    update-command:
      exit-code: 75
      requests-reboot: true
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    replica_age_minutes: 30
    extra_moves: 2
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
      all: block
      type:vm: migrate
      type:ct: migrate
      pool:lab: shutdown
      tag:red: migrate
      tag:odd: block
    patch: {}
    canaries:
      "300": guest300
  reboot_by: quick
  nodes:
    pve1:
      patch: false
  deactivate_rebalance: true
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
      upgrade: command
      update: update
      checks:
        - tcp://:80
    backup:
      snapshot: false
      kind: pbs
      vmid: 202
      name: guest202
  attempts:
    refresh: 4
    fetch: 3
    guest: 2
    upgrade: 3
    reboot: 4
    other: 1
  timer: approved-plans
do:
  - when: pve/pve2/rejoin done
    node: pve2
    cannot-start:
      - 200
      - 201
      - 202
  - when: pve/pve3/rejoin done
    node: pve3
    cannot-start:
      - 300
chance:
  kinds:
    - boots without guests
    - boots without storage
    - login
    - next boot
  every: 1800000ms
  calls-fail: 0
  takes-rollbacks: true
  absence: 604800000ms
  after:
    step:
      - client work
      - guest started
      - lists refreshed
      - version rejected
    warning: []
    pause:
      - timer
    handover:
      - pause
  timer: true
  starts-over: true
  resumes-now: true
expect:
  run: finished
