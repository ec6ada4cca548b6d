# Seed 9100471
# nodes: pve1 (4 packages), pve2 (4 packages, a kernel), pve3 (3 packages, a kernel); proxroll on pve3
# guests: vm 200 on pve2 local
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1,"moves_per_target":2,"memory_reserve_percent":5,"failed_nodes":2,"guests_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"200":"shutdown","all":"migrate"},"patch":{}},"new_kernel":"try","repair_dpkg":"never","machines":{"backup":{"kind":"pbs","vmid":200,"name":"guest200"}},"windows":["sun 04:00-04:33","sun 05:15-06:07","daily 07:00-02:00"],"time_zone":"UTC","hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"]}
# started by an operator with the plan that was shown
# swarm: apt lock, flapping, guest lock, hang, hold, link, new kernel hangs, slow boot, every 1800 s; 0 % of the calls fail; away for 8 h after a snapshot; after a step: power cycle, ceph rebalances, long backup, client work, alert; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 9100471
name: prod
max-workers: 4
nodes:
  pve1:
    pve: 8
    memory: 128GiB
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
    esps:
      - 5C1A-93F0
    loader: grub
    redundant-storage:
      - multipath
    resync-time: 60000ms
  pve2:
    pve: 8
    memory: 128GiB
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
    grub-on: /dev/sda2
    redundant-storage:
      - multipath
    resync-time: 720000ms
  pve3:
    pve: 8
    memory: 128GiB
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
    new-kernel: 6.8.12-18-pve
    grub-on: /dev/sda2
    redundant-storage:
      - multipath
    resync-time: 240000ms
guests:
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 9954693301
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
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 2220000ms
          for: 1140000ms
approved: shown
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
    moves_per_target: 2
    memory_reserve_percent: 5
    failed_nodes: 2
    guests_at_once: 1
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
      all: migrate
    patch: {}
  new_kernel: try
  repair_dpkg: never
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 200
      name: guest200
  windows:
    - sun 04:00-04:33
    - sun 05:15-06:07
    - daily 07:00-02:00
  time_zone: UTC
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
chance:
  kinds:
    - apt lock
    - flapping
    - guest lock
    - hang
    - hold
    - link
    - new kernel hangs
    - slow boot
  every: 1800000ms
  calls-fail: 0
  absence: 28800000ms
  after:
    step:
      - power cycle
      - ceph rebalances
      - long backup
      - client work
      - alert
    warning: []
    pause:
      - repository moves
  timer: true
  starts-over: false
expect:
  run: finished
