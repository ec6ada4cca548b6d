# Seed 1001000081
# nodes: pve1 (nothing pending), pve2 (10 packages, a kernel), pve3 (13 packages, a kernel), pve4 (10 packages, a kernel); proxroll on pve1
# guests: ct 100 on pve1, vm 200 on pve2 stopped, vm 300 on pve3, vm 301 on pve3, vm 302 on pve3
# quorum: {"qdevice":{}}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":240},"guests":{"policy":{"all":"migrate","tag:odd":"migrate-with-disks"}},"on_repository_change":"continue","repair_dpkg":"always","clean_up":"autoremove","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6","checks":["http://:80/"]},"pi":{"kind":"linux","host":"10.99.0.250","checks":["http://:80/"]}},"nodes":{"pve2":{"reboot":"always","receive_guests":false}},"timer":"approved-plans"}
# started by the timer, with an approval
# swarm: power cycle, every 1800 s; 0 % of the calls fail; snapshots fail; after a step: power cycle, client work, alert, guest started, version rejected, manual shutdown; after a warning: client work; after a pause: guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 1001000081
name: prod
kernel-noise: true
quorum:
  qdevice: {}
nodes:
  pve1:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    unused:
      - libunused1
    corosync-links: 2
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
    corosync-links: 2
  pve3:
    pve: 9
    memory: 64GiB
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
    unused:
      - libunused1
    corosync-links: 2
  pve4:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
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
    unused:
      - libunused1
    corosync-links: 2
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 12193964677
    on-boot: true
    status: running
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 7458903317
    on-boot: true
    status: stopped
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1111553575
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu300
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 3378033946
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu301
    tags:
      - odd
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 5826005772
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu302
    tags:
      - odd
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
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 3000000ms
        for: 60000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 720000ms
        for: 120000ms
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
      - name: libssl3t64
        source: openssl
        from: 3.5.1-1
        to: 3.5.1-1+deb13u1
        origin: Debian-Security:13/stable-security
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
  10.99.0.250:
    name: pi
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
    services:
      - nginx.service
trigger: timer
approved: stored
config:
  drain: when-rebooting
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
    run: 240
  guests:
    policy:
      all: migrate
      tag:odd: migrate-with-disks
  on_repository_change: continue
  repair_dpkg: always
  clean_up: autoremove
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
      checks:
        - http://:80/
    pi:
      kind: linux
      host: 10.99.0.250
      checks:
        - http://:80/
  nodes:
    pve2:
      reboot: always
      receive_guests: false
  timer: approved-plans
do:
  - when: plan approved
    apt: repository-moves
    on:
      - pve1
      - pve2
      - pve3
      - pve4
    packages:
      - name: libc6
        to: 2.41-12+deb13u1+1
      - name: pve-manager
        to: 9.3.1+1
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1+1
      - name: tzdata
        to: 2099a-1
chance:
  kinds:
    - power cycle
  every: 1800000ms
  calls-fail: 0
  snapshots-fail: true
  takes-rollbacks: true
  after:
    step:
      - power cycle
      - client work
      - alert
      - guest started
      - version rejected
      - manual shutdown
    warning:
      - client work
    pause:
      - guest repository moves
    handover: []
  timer: true
  starts-over: true
expect:
  run: finished
