# Seed 996029798
# nodes: pve1 (7 packages, a kernel), pve2 (8 packages), pve3 (nothing pending), pve4 (8 packages, a kernel); proxroll on pve2
# guests: vm 100 on pve1, vm 101 on pve1, ct 200 on pve2, vm 201 on pve2 stopped, vm 202 on pve2, ct 300 on pve3, vm 301 on pve3 stopped, ct 400 on pve4
# quorum: {}
# config: {"drain":"always","reboot":"always","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"200":"shutdown","300":"shutdown","all":"migrate","tag:odd":"shutdown"},"patch":{"200":{"name":"guest200","snapshot":"keep","update":"update"},"201":{"name":"guest201","snapshot":true,"update":"update"},"300":{"name":"guest300","snapshot":"keep","update":"update"}},"canaries":{"100":"guest100","400":"guest400"}},"reboot_by":"auto","kernel_errors":"warn","nodes":{"pve2":{"patch":false},"pve3":{"reboot":"always","reboot_by":"soft"}},"repair_dpkg":"always","machines":{"backup":{"kind":"pbs","vmid":400,"name":"guest400"}},"timer":"approved-plans"}
# started by an operator with the plan that was shown
# swarm: disk full, guest deleted, guest moved, hang, login, next boot, no fast restart, person, torn, every 480 s; 2 % of the calls fail; snapshots fail; restarts do damage; after a step: ceph rebalances, client work, alert, manual shutdown; after a warning: client work
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 996029798
name: prod
kernel-noise: true
rejections:
  - package: docker-ce
    version: "*29.0*"
    machine: "300"
  - package: docker-ce
    version: 5:29.0.0-1
    machine: "400"
max-workers: 1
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
    redundant-storage:
      - multipath
    resync-time: 240000ms
    storage-room:
      thin:
        total: 150GiB
        free: 0
    thin-metadata-percent:
      thin: 60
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
    redundant-storage:
      - multipath
    resync-time: 60000ms
    storage-room:
      thin:
        total: 150GiB
        free: 1100MiB
    thin-metadata-percent:
      thin: 60
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    redundant-storage:
      - multipath
    resync-time: 60000ms
    storage-room:
      thin:
        total: 150GiB
        free: 5GiB
    thin-metadata-percent:
      thin: 60
  pve4:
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: lost
    reboot-required:
      - libc6
    redundant-storage:
      - multipath
    resync-time: 240000ms
    storage-room:
      thin:
        total: 150GiB
        free: 1100MiB
    thin-metadata-percent:
      thin: 99
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 2575727504
    on-boot: true
    status: running
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 6189931378
    on-boot: true
    status: running
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 1339760369
    on-boot: true
    status: running
    storage: thin
    tags:
      - odd
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
        - name: libexpat1
          source: expat
          from: 2.7.1-2
          to: 2.7.1-2+deb13u1
          origin: Debian:13.2/stable
          changelog:
            - CVE-2026-1111
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - nginx.service
      loses-services:
        - nginx.service
      hangs-once-upgraded: true
      update-command:
        upgrades: all
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 5228727772
    on-boot: true
    status: stopped
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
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
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - nginx.service
        - unbound.service
      hangs-once-upgraded: true
      update-command:
        exit-code: 1
        upgrades: all
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 1148526124
    on-boot: true
    status: running
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 9564819786
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
        - name: libexpat1
          source: expat
          from: 2.7.1-2
          to: 2.7.1-2+deb13u1
          origin: Debian:13.2/stable
          changelog:
            - CVE-2026-1111
        - name: apparmor
          from: 4.1.0-1
          to: 4.1.0-2
          origin: Debian:13.2/stable
          requests-reboot: true
      services:
        - nginx.service
      loses-services:
        - nginx.service
      update-command:
        upgrades: all
    storage: thin
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 7758955712
    on-boot: true
    status: stopped
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 10479015376
    on-boot: true
    status: running
    tags:
      - odd
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: proxmox-backup-server
          from: 4.0.20-1
          to: 4.1.0-1
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: type=read-only,message=disk is away
      work:
        - task: backup
          of: tank:vm/105
          after: 960000ms
          for: 1140000ms
        - task: backup
          of: tank:vm/105
          after: 240000ms
          for: 360000ms
      update-command:
        exit-code: 114
        upgrades: all
storages:
  nightly:
    type: pbs
    server: 10.98.1.144
  thin:
    type: lvmthin
    content: images,rootdir
approved: shown
config:
  drain: always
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
      "200": shutdown
      "300": shutdown
      all: migrate
      tag:odd: shutdown
    patch:
      "200":
        name: guest200
        snapshot: keep
        update: update
      "201":
        name: guest201
        snapshot: true
        update: update
      "300":
        name: guest300
        snapshot: keep
        update: update
    canaries:
      "100": guest100
      "400": guest400
  reboot_by: auto
  kernel_errors: warn
  nodes:
    pve2:
      patch: false
    pve3:
      reboot: always
      reboot_by: soft
  repair_dpkg: always
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 400
      name: guest400
  timer: approved-plans
do:
  - when: pve/pve1/rejoin done
    person: starts-backup
    guest: 100
    takes: 20m
chance:
  kinds:
    - disk full
    - guest deleted
    - guest moved
    - hang
    - login
    - next boot
    - no fast restart
    - person
    - torn
  every: 480000ms
  calls-fail: 0.02
  snapshots-fail: true
  restarts-damage: true
  takes-rollbacks: true
  after:
    step:
      - ceph rebalances
      - client work
      - alert
      - manual shutdown
    warning:
      - client work
    pause: []
    handover: []
  timer: true
  starts-over: true
  resumes-now: true
expect:
  run: finished
