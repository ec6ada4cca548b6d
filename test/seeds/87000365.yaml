# Seed 87000365
# nodes: pve1 (nothing pending), pve2 (5 packages, a kernel), pve3 (9 packages); proxroll on pve2
# guests: vm 100 on pve1, ct 101 on pve1 stopped local, vm 102 on pve1 stopped, vm 300 on pve3, vm 301 on pve3 deaf, vm 302 on pve3
# quorum: {}
# config: {"drain":"auto","reboot":"always","return_guests":true,"limits":{"moves_at_once":3,"moves_per_target":2,"memory_reserve_percent":0,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate-or-shutdown"},"patch":{},"canaries":{"300":"guest300","302":"guest302"}},"reboot_by":"quick","machines":{"backup":{"kind":"pbs","vmid":100,"name":"guest100","snapshot":true}},"attempts":{"refresh":4,"fetch":4,"guest":1,"upgrade":1,"reboot":2,"other":1},"hooks":{"machines":{"for":"machines","before":"/usr/local/sbin/before-machines","after":"/usr/local/sbin/after-machines"},"nodes":{"for":"nodes","before":"/usr/local/sbin/before-nodes","after":"/usr/local/sbin/after-nodes","only":["pve2"]},"run":{"for":"run","before":"/usr/local/sbin/before-run","after":"/usr/local/sbin/after-run","timeout_minutes":20,"retry_minutes":5}}}
# started by the timer, without an approval
# swarm: apt lock, guest deleted, kill, link, new kernel hangs, power cycle, every 1800 s; 0 % of the calls fail; snapshots fail; after a step: power cycle, ceph rebalances, client work
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 87000365
name: prod
nodes:
  pve1:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
    kernels:
      - 6.14.11-5-pve
    corosync-links: 2
  pve2:
    pve: 9
    memory: 128GiB
    osds: []
    pending:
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
    new-kernel: 6.17.4-2-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    corosync-links: 2
    files:
      /usr/local/sbin/before-machines: |
        #!/bin/sh
        test -e /root/before-machines || { touch /root/before-machines; exit 75; }
      /usr/local/sbin/after-machines: |
        #!/bin/sh
        test -e /root/after-machines || { touch /root/after-machines; exit 75; }
      /usr/local/sbin/before-nodes: |
        #!/bin/sh
        sleep 600 &
      /usr/local/sbin/after-nodes: |
        #!/bin/sh
        test -e /root/after-nodes || { touch /root/after-nodes; exit 75; }
      /usr/local/sbin/before-run: |
        #!/bin/sh
        sleep 600 &
      /usr/local/sbin/after-run: |
        #!/bin/sh
        sleep 20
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
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    corosync-links: 2
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1605859118
    on-boot: true
    status: running
    config:
      agent: "1"
      usb0: host=1-2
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
      work:
        - task: backup
          of: tank:vm/105
          after: 1560000ms
          for: 600000ms
        - task: backup
          of: tank:vm/105
          after: 480000ms
          for: 480000ms
      loses-services:
        - proxmox-backup-proxy.service
    tags: []
    pool: prod
  "101":
    storage: local
    kind: lxc
    name: guest101
    on: pve1
    memory: 11353652696
    on-boot: true
    status: stopped
    tags:
      - red
      - blue
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 15150770908
    on-boot: true
    status: stopped
    tags: []
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 8701568832
    on-boot: true
    status: running
    tags:
      - blue
    pool: lab
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 7926157710
    on-boot: true
    status: running
    shutdown-time: never
    tags: []
    pool: lab
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 11328931790
    on-boot: true
    status: running
    tags: []
storages:
  nightly:
    type: pbs
    server: 10.98.0.100
trigger: timer
config:
  drain: auto
  reboot: always
  return_guests: true
  limits:
    moves_at_once: 3
    moves_per_target: 2
    memory_reserve_percent: 0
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
      all: migrate-or-shutdown
    patch: {}
    canaries:
      "300": guest300
      "302": guest302
  reboot_by: quick
  machines:
    backup:
      kind: pbs
      vmid: 100
      name: guest100
      snapshot: true
  attempts:
    refresh: 4
    fetch: 4
    guest: 1
    upgrade: 1
    reboot: 2
    other: 1
  hooks:
    machines:
      for: machines
      before: /usr/local/sbin/before-machines
      after: /usr/local/sbin/after-machines
    nodes:
      for: nodes
      before: /usr/local/sbin/before-nodes
      after: /usr/local/sbin/after-nodes
      only:
        - pve2
    run:
      for: run
      before: /usr/local/sbin/before-run
      after: /usr/local/sbin/after-run
      timeout_minutes: 20
      retry_minutes: 5
do:
  - when: pve/pve3/return done
    person: starts-backup
    guest: 300
    takes: 1m
chance:
  kinds:
    - apt lock
    - guest deleted
    - kill
    - link
    - new kernel hangs
    - power cycle
  every: 1800000ms
  calls-fail: 0
  snapshots-fail: true
  after:
    step:
      - power cycle
      - ceph rebalances
      - client work
    warning: []
    pause: []
    handover: []
  timer: true
  starts-over: false
expect:
  run: finished
