# Seed 83000030
# nodes: pve1 (nothing pending), pve2 (nothing pending), pve3 (3 packages); proxroll on pve2
# guests: vm 200 on pve2 stopped deaf, vm 201 on pve2, ct 300 on pve3, ct 301 on pve3 HA
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"shutdown","type:ct":"shutdown","tag:blue":"shutdown"},"patch":{}},"reboot_by":"auto","deactivate_proxlb":true,"machines":{"backup":{"kind":"pbs","vmid":301,"name":"guest301"}},"windows":["sun 05:00-05:34","sun 06:15-06:49","daily 08:00-03:00"],"time_zone":"Europe/Berlin","nodes":{"pve3":{"reboot_by":"soft"}},"new_kernel_series_days":60,"hooks":{"guests":{"for":"guests","before":"/usr/local/sbin/before-guests","after":"/usr/local/sbin/after-guests","timeout_minutes":20,"retry_minutes":5,"only":["type:ct","tag:red"]}}}
# started by the timer, without an approval
# swarm: boots without guests, clock, disk full, flapping, guest moved, kill, storage, every 1800 s; 0 % of the calls fail; restarts do damage; after a step: client work, alert, maintenance ended; after a warning: alert; after a pause: timer, version rejected; after a handover: pause
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 83000030
name: prod
nodes:
  pve1:
    pve: 8
    memory: 64GiB
    osds: []
    pending: []
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: lost
    redundant-storage:
      - multipath
    resync-time: 240000ms
    corosync-links: 2
    storage-room:
      thin:
        total: 150GiB
        free: 0
    thin-metadata-percent:
      thin: 3
  pve2:
    pve: 8
    memory: 64GiB
    osds: []
    pending: []
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    proxlb: true
    redundant-storage:
      - multipath
    resync-time: 240000ms
    corosync-links: 2
    storage-room:
      thin:
        total: 150GiB
        free: 5GiB
    thin-metadata-percent:
      thin: 3
    files:
      /usr/local/sbin/before-guests: |
        #!/bin/sh
        sleep 600 &
      /usr/local/sbin/after-guests: |
        #!/bin/sh
        sleep 20
  pve3:
    pve: 8
    memory: 64GiB
    osds: []
    pending:
      - name: libpve-common-perl
        to: 8.3.8
        bytes: 180000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    redundant-storage:
      - multipath
    resync-time: 240000ms
    corosync-links: 2
    storage-room:
      thin:
        total: 150GiB
        free: 80GiB
    thin-metadata-percent:
      thin: 99
guests:
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 6046538898
    on-boot: true
    status: stopped
    shutdown-time: never
    tags: []
    pool: prod
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 5914884053
    on-boot: true
    status: running
    tags: []
    pool: lab
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 1542784256
    on-boot: true
    status: running
    tags:
      - red
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 8694894402
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      product: pbs
      pending: []
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: type=read-only,message=disk is away
      work: []
    tags:
      - red
    pool: prod
storages:
  nightly:
    type: pbs
    server: 10.98.1.45
  thin:
    type: lvmthin
    content: images,rootdir
trigger: timer
config:
  drain: always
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
      tag:blue: shutdown
    patch: {}
  reboot_by: auto
  deactivate_proxlb: true
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 301
      name: guest301
  windows:
    - sun 05:00-05:34
    - sun 06:15-06:49
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  nodes:
    pve3:
      reboot_by: soft
  new_kernel_series_days: 60
  hooks:
    guests:
      for: guests
      before: /usr/local/sbin/before-guests
      after: /usr/local/sbin/after-guests
      timeout_minutes: 20
      retry_minutes: 5
      only:
        - type:ct
        - tag:red
do:
  - when: pve/pve3/rejoin done
    node: pve3
    cannot-start:
      - 301
chance:
  kinds:
    - boots without guests
    - clock
    - disk full
    - flapping
    - guest moved
    - kill
    - storage
  every: 1800000ms
  calls-fail: 0
  rolls-back: kernel-in-next-turn
  restarts-damage: true
  takes-rollbacks: true
  after:
    step:
      - client work
      - alert
      - maintenance ended
    warning:
      - alert
    pause:
      - timer
      - version rejected
    handover:
      - pause
  timer: true
  starts-over: true
expect:
  run: finished
