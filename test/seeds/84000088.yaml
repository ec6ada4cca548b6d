# Seed 84000088
# nodes: pve1 (nothing pending), pve2 (7 packages, a kernel), pve3 (7 packages); proxroll on pve3
# guests: vm 200 on pve2, vm 201 on pve2, ct 300 on pve3
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"moves_per_target":2,"memory_reserve_percent":5,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"200":"shutdown","201":"shutdown","300":"shutdown","all":"migrate"},"patch":{"all":true,"tag:frozen":"never"}},"repair_dpkg":"always","machines":{"backup":{"kind":"pbs","vmid":300,"name":"guest300"}}}
# started by an operator with the plan that was shown
# swarm: apt lock, guest appears, guest deleted, kernel error, link, qdevice, every 120 s; 0.2 % of the calls fail; away for 3 h after a snapshot; after a step: power cycle, client work, alert, manual maintenance; after a warning: pause; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 84000088
name: prod
nodes:
  pve1:
    pve: 9
    memory: 32GiB
    osds: []
    pending: []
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
      - name: pve-container
        to: 6.0.18
        bytes: 170000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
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
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    held:
      - openssh-server
guests:
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 1460091462
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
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
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - nginx.service
      failing:
        - nginx
    tags:
      - frozen
    storage: nas
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 1632589453
    on-boot: true
    status: running
    shutdown-time: 360000ms
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 1165511672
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
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: type=read-only,message=disk is away
      work: []
    storage: nas
storages:
  nightly:
    type: pbs
    server: 10.98.1.44
  nas:
    type: nfs
    served-by: 201
approved: shown
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    moves_per_target: 2
    memory_reserve_percent: 5
    failed_nodes: 2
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
      "300": shutdown
      all: migrate
    patch:
      all: true
      tag:frozen: never
  repair_dpkg: always
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 300
      name: guest300
chance:
  kinds:
    - apt lock
    - guest appears
    - guest deleted
    - kernel error
    - link
    - qdevice
  every: 120000ms
  calls-fail: 0.002
  rolls-back: kernel
  absence: 10800000ms
  after:
    step:
      - power cycle
      - client work
      - alert
      - manual maintenance
    warning:
      - pause
    pause:
      - repository moves
  timer: true
  starts-over: true
expect:
  run: finished
