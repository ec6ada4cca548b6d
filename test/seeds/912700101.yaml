# Seed 912700101
# nodes: pve1 (10 packages, a kernel), pve2 (3 packages); proxroll on pve2
# guests: ct 100 on pve1 stopped, vm 101 on pve1, vm 102 on pve1, vm 200 on pve2
# quorum: {"qdevice":{}}
# config: {"drain":"auto","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"shutdown","type:ct":"shutdown","pool:lab":"shutdown","tag:red":"shutdown"},"patch":{}},"new_kernel":"try-or-block","kernel_errors":"warn","on_repository_change":"continue","repair_dpkg":"never","machines":{"backup":{"kind":"pbs","vmid":102,"name":"guest102"},"pi":{"kind":"linux","host":"10.99.0.250","upgrade":"command","update":"update","checks":["tcp://:80"]}},"hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"],"restart_for_fixes":"none","timer":"approved-plans"}
# started by an operator with the plan that was shown
# swarm: disk full, hang, hold, kill, link, lists locked, login, person, every 1800 s; 0 % of the calls fail; away for 3 h after a snapshot; pools misbehave; restarts do damage; after a step: client work, alert, alertmanager down; after a warning: client work; after a handover: power cycle
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 912700101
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: libssl3t64
        source: openssl
        from: 3.5.1-1
        to: 3.5.1-1+deb13u1
        origin: Debian-Security:13/stable-security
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
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    reboot-required:
      - libc6
    redundant-storage:
      - glusterfs
    resync-time: 720000ms
  pve2:
    pve: 9
    memory: 32GiB
    osds: []
    pending:
      - name: libssl3t64
        source: openssl
        from: 3.5.1-1
        to: 3.5.1-1+deb13u1
        origin: Debian-Security:13/stable-security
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
    grub-on: /dev/sda2
    kernels:
      - 6.14.11-5-pve
    redundant-storage:
      - glusterfs
    resync-time: 240000ms
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 2611879080
    on-boot: true
    status: stopped
    tags: []
    pool: lab
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    tags:
      - red
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 1GiB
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
        - name: libssl3t64
          source: openssl
          from: 3.5.1-1
          to: 3.5.1-1+deb13u1
          origin: Debian-Security:13/stable-security
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 2940000ms
          for: 840000ms
    tags:
      - blue
    pool: prod
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 6040822616
    on-boot: true
    status: running
    tags:
      - red
    pool: lab
storages:
  nightly:
    type: pbs
    server: 10.98.0.102
machines:
  10.99.0.250:
    name: pi
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
      - name: libexpat1
        source: expat
        from: 2.7.1-2
        to: 2.7.1-2+deb13u1
        origin: Debian:13.2/stable
        changelog:
          - CVE-2026-1111
    services:
      - nginx.service
    system: suse
    update-command:
      requests-reboot: false
approved: shown
config:
  drain: auto
  reboot: when-needed
  return_guests: false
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
      all: shutdown
      type:ct: shutdown
      pool:lab: shutdown
      tag:red: shutdown
    patch: {}
  new_kernel: try-or-block
  kernel_errors: warn
  on_repository_change: continue
  repair_dpkg: never
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 102
      name: guest102
    pi:
      kind: linux
      host: 10.99.0.250
      upgrade: command
      update: update
      checks:
        - tcp://:80
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
  restart_for_fixes: none
  timer: approved-plans
do:
  - when: pve/pve1/rejoin done
    node: pve1
    cannot-start:
      - 100
      - 101
      - 102
  - when: pve/pve2/rejoin done
    node: pve2
    cannot-start:
      - 200
chance:
  kinds:
    - disk full
    - hang
    - hold
    - kill
    - link
    - lists locked
    - login
    - person
  every: 1800000ms
  calls-fail: 0
  restarts-damage: true
  pools-misbehave: true
  absence: 10800000ms
  after:
    step:
      - client work
      - alert
      - alertmanager down
    warning:
      - client work
    pause: []
    handover:
      - power cycle
  timer: true
  starts-over: true
expect:
  run: finished
