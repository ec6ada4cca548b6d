# Seed 91008
# nodes: pve1 (9 packages), pve2 (8 packages, a kernel), pve3 (8 packages, a kernel); proxroll on pve3
# guests: vm 100 on pve1 HA, vm 101 on pve1, vm 102 on pve1 HA, vm 300 on pve3 HA, vm 301 on pve3
# quorum: {}
# config: {"drain":"auto","reboot":"always","return_guests":true,"limits":{"moves_at_once":3,"moves_per_target":2,"memory_reserve_percent":5,"failed_nodes":0},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate","tag:odd":"restart"},"patch":{"100":{"name":"guest100","snapshot":true,"checks":["tcp://:80"],"hold_paths":["/srv/do-not-patch"]},"101":{"name":"guest101","snapshot":true,"checks":["tcp://:80"],"hold_paths":["/srv/do-not-patch"]}}},"deactivate_rebalance":true,"machines":{"backup":{"kind":"pbs","vmid":300,"name":"guest300","hold_paths":["/srv/do-not-patch"]}},"windows":["sun 04:00-04:32","sun 05:15-06:06","daily 07:00-02:00"],"time_zone":"UTC","vm_memory":"used","backups":{"newest":"3d"},"nodes":{"pve3":{"reboot":"always"}},"hooks":{"guests":{"for":"guests","before":"/usr/local/sbin/before-guests","after":"/usr/local/sbin/after-guests"},"run":{"for":"run","before":"/usr/local/sbin/before-run","after":"/usr/local/sbin/after-run","timeout_minutes":20,"retry_minutes":5}}}
# started by an operator with the plan that was shown
# swarm: failing postinst, flapping, no fast restart, every 1800 s; 0 % of the calls fail; snapshots fail; after a step: pause, power cycle, ceph rebalances, long backup, client work; after a warning: pause; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 91008
name: prod
crs: ha=dynamic,ha-auto-rebalance=1
ha:
  rules:
    - services:
        - vm:100
      nodes:
        - pve2
      affinity: negative
      strict: false
    - services:
        - vm:102
      nodes:
        - pve3
      affinity: negative
      strict: false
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
    held:
      - libpve-storage-perl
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
    new-kernel: 6.17.4-2-pve
  pve3:
    pve: 9
    memory: 32GiB
    osds: []
    pending:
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
    kernels:
      - 6.14.11-5-pve
    held:
      - libpve-common-perl
    files:
      /usr/local/sbin/before-guests: |
        #!/bin/sh
        test -e /root/before-guests || { touch /root/before-guests; exit 1; }
      /usr/local/sbin/after-guests: |
        #!/bin/sh
        sleep 600 &
      /usr/local/sbin/before-run: |
        #!/bin/sh
        sleep 20
      /usr/local/sbin/after-run: |
        #!/bin/sh
        true
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1860949960
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
        - name: apparmor
          from: 4.1.0-1
          to: 4.1.0-2
          origin: Debian:13.2/stable
          requests-reboot: true
      services:
        - nginx.service
      hangs-once-upgraded: true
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
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - nginx.service
      hangs-once-upgraded: true
      files:
        /srv/do-not-patch: |
          busy
    shutdown-time: 420000ms
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 4083582498
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: libexpat1
          source: expat
          from: 2.7.1-2
          to: 2.7.1-2+deb13u1
          origin: Debian:13.2/stable
          changelog:
            - CVE-2026-1111
        - name: libxml2
          from: 2.12.7-1
          to: 2.12.7-2
          origin: Debian:13.2/stable
          changelog: unreachable
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 5160000ms
          for: 780000ms
        - task: backup
          of: tank:vm/105
          after: 360000ms
          for: 1200000ms
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 2188222161
    on-boot: true
    status: running
    tags:
      - odd
storages:
  nightly:
    type: pbs
    server: 10.98.1.44
machines: {}
approved: shown
config:
  drain: auto
  reboot: always
  return_guests: true
  limits:
    moves_at_once: 3
    moves_per_target: 2
    memory_reserve_percent: 5
    failed_nodes: 0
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
      tag:odd: restart
    patch:
      "100":
        name: guest100
        snapshot: true
        checks:
          - tcp://:80
        hold_paths:
          - /srv/do-not-patch
      "101":
        name: guest101
        snapshot: true
        checks:
          - tcp://:80
        hold_paths:
          - /srv/do-not-patch
  deactivate_rebalance: true
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 300
      name: guest300
      hold_paths:
        - /srv/do-not-patch
  windows:
    - sun 04:00-04:32
    - sun 05:15-06:06
    - daily 07:00-02:00
  time_zone: UTC
  vm_memory: used
  backups:
    newest: 3d
  nodes:
    pve3:
      reboot: always
  hooks:
    guests:
      for: guests
      before: /usr/local/sbin/before-guests
      after: /usr/local/sbin/after-guests
    run:
      for: run
      before: /usr/local/sbin/before-run
      after: /usr/local/sbin/after-run
      timeout_minutes: 20
      retry_minutes: 5
do:
  - when: start
    person: ignores-windows
chance:
  kinds:
    - failing postinst
    - flapping
    - no fast restart
  every: 1800000ms
  calls-fail: 0
  snapshots-fail: true
  after:
    step:
      - pause
      - power cycle
      - ceph rebalances
      - long backup
      - client work
    warning:
      - pause
    pause:
      - repository moves
  timer: true
  starts-over: true
expect:
  run: finished
