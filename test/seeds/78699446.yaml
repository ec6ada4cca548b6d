# Seed 78699446
# nodes: pve1 (12 packages, a kernel), pve2 (13 packages, a kernel), pve3 (11 packages, a kernel); proxroll on pve2
# guests: ct 100 on pve1 HA, vm 101 on pve1 HA, ct 200 on pve2 HA, vm 201 on pve2 HA deaf, vm 300 on pve3 stopped HA, vm 301 on pve3 stopped, vm 302 on pve3
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"},"patch":{"201":{"name":"guest201"},"302":{"name":"guest302","update":"update"}}},"repair_dpkg":"never","machines":{"backup":{"kind":"pbs","vmid":101,"name":"guest101"}},"nodes":{"pve1":{"reboot":"always"}},"timer":"approved-plans"}
# started by an operator with the plan that was shown
# swarm: clock, disk full, guest deleted, guest moved, new kernel hangs, power cycle, service, every 1800 s; 0 % of the calls fail; restarts do damage; after a step: long backup, alert, guest started, guest repository moves; after a warning: alert, client work; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 78699446
name: prod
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
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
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
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    held:
      - multipath-tools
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
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 5251048020
    on-boot: true
    status: running
    ha: {}
    config:
      uid: uuuuuuuuuuuuuuuuu100
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 2094954837
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu101
      agent: "1"
    ha: {}
    inside:
      product: pbs
      pending:
        - name: proxmox-backup-server
          from: 4.0.20-1
          to: 4.1.0-1
        - name: apparmor
          from: 4.1.0-1
          to: 4.1.0-2
          origin: Debian:13.2/stable
          requests-reboot: true
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 1380000ms
          for: 180000ms
      update-command: {}
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 4022230757
    on-boot: true
    status: running
    ha: {}
    config:
      uid: uuuuuuuuuuuuuuuuu200
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
    shutdown-time: never
    config:
      uid: uuuuuuuuuuuuuuuuu201
      agent: "1"
    inside:
      address: 10.97.0.54
      pending:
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
        - unbound.service
      update-command: {}
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1985222926
    on-boot: true
    status: stopped
    ha: {}
    config:
      uid: uuuuuuuuuuuuuuuuu300
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 1GiB
    on-boot: true
    status: stopped
    config:
      uid: uuuuuuuuuuuuuuuuu301
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 3273630361
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      address: 10.97.0.53
      pending:
        - name: libssl3t64
          source: openssl
          from: 3.5.1-1
          to: 3.5.1-1+deb13u1
          origin: Debian-Security:13/stable-security
      services:
        - unbound.service
      update-command: {}
    shutdown-time: 480000ms
storages:
  nightly:
    type: pbs
    server: 10.98.0.101
approved: shown
config:
  drain: always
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
      all: migrate
    patch:
      "201":
        snapshot: false
        name: guest201
      "302":
        snapshot: false
        name: guest302
        update: update
  repair_dpkg: never
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 101
      name: guest101
  nodes:
    pve1:
      reboot: always
  timer: approved-plans
do:
  - when: pve/pve3/rejoin done
    person: pins-previous-kernel
    node: pve3
chance:
  kinds:
    - clock
    - disk full
    - guest deleted
    - guest moved
    - new kernel hangs
    - power cycle
    - service
  every: 1800000ms
  calls-fail: 0
  restarts-damage: true
  after:
    step:
      - long backup
      - alert
      - guest started
      - guest repository moves
    warning:
      - alert
      - client work
    pause:
      - repository moves
  timer: true
  starts-over: false
expect:
  run: finished
