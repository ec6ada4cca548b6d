# Seed 488081401
# nodes: pve1 (8 packages), pve2 (7 packages, a kernel), pve3 (9 packages); proxroll on pve3
# guests: vm 100 on pve1, ct 101 on pve1 stopped local HA, vm 200 on pve2 stopped, vm 300 on pve3 HA
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"block","type:vm":"migrate-or-shutdown","type:ct":"migrate-or-shutdown","pool:lab":"shutdown","tag:red":"migrate-or-shutdown","tag:blue":"shutdown","guest100":"shutdown"},"patch":{}},"nodes":{"pve3":{"patch":false}},"deactivate_rebalance":true,"on_repository_change":"continue","repair_dpkg":"always","machines":{"nas":{"reboot":"always","kind":"omv","host":"192.0.2.5","wave":1,"hold_paths":["/srv/do-not-patch"]},"media":{"kind":"linux","host":"192.0.2.6","hold_paths":["/srv/do-not-patch"]}},"vm_memory":"used","timer":"approved-plans"}
# swarm: clock, disk full, guest deleted, guest refuses, link, lists locked, qdevice, service, every 120 s; 0.2 % of the calls fail; pools misbehave; after a step: power cycle, long backup, client work; after a warning: cancel; after a pause: version rejected; after a handover: pause, kill
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 488081401
name: prod
kernel-noise: true
crs: ha=dynamic,ha-auto-rebalance=1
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
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface nic0 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports nic0
    corosync-links: 2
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
    kernels:
      - 6.14.11-5-pve
    corosync-links: 2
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
    reboot-required:
      - libc6
    corosync-links: 2
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 14943073781
    on-boot: true
    status: running
    storage: nas
    shutdown-time: 300000ms
    tags: []
  "101":
    storage: local
    kind: lxc
    name: guest101
    on: pve1
    memory: 22498056373
    on-boot: true
    status: stopped
    ha: {}
    tags: []
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 24039601280
    on-boot: true
    status: stopped
    tags:
      - red
      - blue
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 3904045504
    on-boot: true
    status: running
    ha: {}
    tags:
      - blue
    pool: prod
storages:
  nas:
    type: nfs
    shared: true
    served-by: 300
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending:
      - name: openmediavault
        from: 8.5.6-1
        to: 8.5.7-1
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
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 5040000ms
        for: 660000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 600000ms
        for: 180000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 420000ms
        for: 300000ms
    files:
      /srv/do-not-patch: |
        busy
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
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
    files:
      /srv/do-not-patch: |
        busy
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
      all: block
      type:vm: migrate-or-shutdown
      type:ct: migrate-or-shutdown
      pool:lab: shutdown
      tag:red: migrate-or-shutdown
      tag:blue: shutdown
      guest100: shutdown
    patch: {}
  nodes:
    pve3:
      patch: false
  deactivate_rebalance: true
  on_repository_change: continue
  repair_dpkg: always
  machines:
    nas:
      reboot: always
      kind: omv
      host: 192.0.2.5
      wave: 1
      hold_paths:
        - /srv/do-not-patch
    media:
      kind: linux
      host: 192.0.2.6
      hold_paths:
        - /srv/do-not-patch
  vm_memory: used
  timer: approved-plans
chance:
  kinds:
    - clock
    - disk full
    - guest deleted
    - guest refuses
    - link
    - lists locked
    - qdevice
    - service
  every: 120000ms
  calls-fail: 0.002
  pools-misbehave: true
  after:
    step:
      - power cycle
      - long backup
      - client work
    warning:
      - cancel
    pause:
      - version rejected
    handover:
      - pause
      - kill
  timer: true
  starts-over: true
  accepts-plans: true
expect:
  run: abandoned
  guests: { 100: { running: true } }
