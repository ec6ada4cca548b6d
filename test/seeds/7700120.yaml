# Seed 7700120
# nodes: pve1 (2 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1 local, vm 101 on pve1 local
# quorum: {}
# config: {"drain":"auto","reboot":"never","return_guests":true,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","all":"shutdown"},"patch":{}},"machines":{"backup":{"kind":"pbs","vmid":101,"name":"guest101","snapshot":true}},"windows":["sat 22:00-05:34","sun 06:15-06:50","daily 08:00-03:00"],"time_zone":"Europe/Berlin","after_first_node":"wait-for-new-kernel","timer":"approved-plans","hooks":{"run":{"for":"run","before":"/usr/local/sbin/before-run","after":"/usr/local/sbin/after-run"}}}
# swarm: backup, ceph rebalances, clock, guest refuses, hang, power cycle, qdevice, every 480 s; 0 % of the calls fail; snapshots fail; after a step: power cycle, client work, alert; after a pause: timer, repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 7700120
name: prod
nodes:
  pve1:
    pve: 8
    memory: 32GiB
    osds: []
    pending:
      - name: libc6
        to: 2.36-9+deb12u13
        origin: Debian-Security:12/oldstable-security
        bytes: 2700000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
    new-kernel: 6.8.12-18-pve
    corosync-links: 2
    files:
      /usr/local/sbin/before-run: |
        #!/bin/sh
        test -e /root/before-run || { touch /root/before-run; exit 75; }
      /usr/local/sbin/after-run: |
        #!/bin/sh
        sleep 20
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    storage: local
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 5598073904
    on-boot: true
    status: running
    storage: local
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
        usb: type=read-only,message=disk is away
      work:
        - task: backup
          of: tank:vm/105
          after: 3720000ms
          for: 180000ms
        - task: backup
          of: tank:vm/105
          after: 180000ms
          for: 840000ms
        - task: backup
          of: tank:vm/105
          after: 840000ms
          for: 240000ms
      hangs-once-upgraded: true
config:
  drain: auto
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
      "101": shutdown
      all: shutdown
    patch: {}
  machines:
    backup:
      kind: pbs
      vmid: 101
      name: guest101
      snapshot: true
  windows:
    - sat 22:00-05:34
    - sun 06:15-06:50
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  after_first_node: wait-for-new-kernel
  timer: approved-plans
  hooks:
    run:
      for: run
      before: /usr/local/sbin/before-run
      after: /usr/local/sbin/after-run
chance:
  kinds:
    - backup
    - ceph rebalances
    - clock
    - guest refuses
    - hang
    - power cycle
    - qdevice
  every: 480000ms
  calls-fail: 0
  snapshots-fail: true
  after:
    step:
      - power cycle
      - client work
      - alert
    warning: []
    pause:
      - timer
      - repository moves
  timer: true
  starts-over: false
expect:
  run: finished
