# Seed 255570427
# nodes: pve1 (3 packages), pve2 (2 packages, a kernel), pve3 (4 packages, a kernel), pve4 (2 packages, a kernel); proxroll on pve1
# guests: vm 200 on pve2, vm 300 on pve3
# quorum: {"qdevice":{}}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":60},"guests":{"policy":{"200":"migrate","all":"migrate"},"patch":{}},"on_repository_change":"continue","repair_dpkg":"always","machines":{"backup":{"kind":"pbs","vmid":300,"name":"guest300","snapshot":true,"hold_paths":["/srv/do-not-patch"]}},"attempts":{"refresh":1,"fetch":3,"guest":4,"upgrade":3,"reboot":3,"other":2}}
# started by the timer, without an approval
# swarm: archives locked, boots without a link, guest lock, every 1800 s; 0 % of the calls fail; snapshots fail; restarts do damage; after a step: long backup, alert; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 255570427
name: prod
quorum:
  qdevice: {}
routes:
  - through: 200
    to: qdevice
nodes:
  pve1:
    pve: 8
    memory: 32GiB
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
    held:
      - qemu-server
  pve2:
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
    held:
      - pve-manager
  pve3:
    pve: 8
    memory: 32GiB
    osds: []
    pending:
      - name: libc6
        to: 2.36-9+deb12u13
        origin: Debian-Security:12/oldstable-security
        bytes: 2700000
      - name: libpve-common-perl
        to: 8.3.8
        bytes: 180000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
  pve4:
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
    held:
      - pve-manager
guests:
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 10279769933
    on-boot: true
    status: running
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 2428913333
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
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 1440000ms
          for: 60000ms
        - task: backup
          of: tank:vm/105
          after: 240000ms
          for: 960000ms
storages:
  nightly:
    type: pbs
    server: 10.98.1.44
machines: {}
trigger: timer
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: false
  limits:
    moves_at_once: 3
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
    run: 60
  guests:
    policy:
      "200": migrate
      all: migrate
    patch: {}
  on_repository_change: continue
  repair_dpkg: always
  machines:
    backup:
      kind: pbs
      vmid: 300
      name: guest300
      snapshot: true
      hold_paths:
        - /srv/do-not-patch
  attempts:
    refresh: 1
    fetch: 3
    guest: 4
    upgrade: 3
    reboot: 3
    other: 2
chance:
  kinds:
    - archives locked
    - boots without a link
    - guest lock
  every: 1800000ms
  calls-fail: 0
  snapshots-fail: true
  restarts-damage: true
  after:
    step:
      - long backup
      - alert
    warning: []
    pause:
      - repository moves
  timer: true
  starts-over: true
  edits: guest-policy
expect:
  run: finished
