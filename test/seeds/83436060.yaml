# Seed 83436060
# nodes: pve1 (11 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1 local
# quorum: {}
# config: {"drain":"always","reboot":"never","return_guests":true,"limits":{"moves_at_once":4,"moves_per_target":1,"memory_reserve_percent":5,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"block","type:vm":"shutdown","type:ct":"shutdown","guest100":"shutdown"},"patch":{}},"new_kernel":"boot","windows":["sat 22:00-05:34","sun 06:15-07:15","daily 08:00-03:00"],"time_zone":"Europe/Berlin","after_first_node":"wait","timer":"approved-plans"}
# started by the timer, with an approval
# swarm: backup, guest appears, guest refuses, link, power cycle, storage, every 1800 s; 0 % of the calls fail; away for 1 h after a snapshot; after a step: power cycle, client work, alert, alertmanager down; after a warning: alert; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 83436060
name: prod
nodes:
  pve1:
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
    grub-on: /dev/sda2
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 5975037885
    on-boot: true
    status: running
    storage: local
    tags: []
    pool: prod
trigger: timer
approved: stored
config:
  drain: always
  reboot: never
  return_guests: true
  limits:
    moves_at_once: 4
    moves_per_target: 1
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
      all: block
      type:vm: shutdown
      type:ct: shutdown
      guest100: shutdown
    patch: {}
  new_kernel: boot
  windows:
    - sat 22:00-05:34
    - sun 06:15-07:15
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  after_first_node: wait
  timer: approved-plans
chance:
  kinds:
    - backup
    - guest appears
    - guest refuses
    - link
    - power cycle
    - storage
  every: 1800000ms
  calls-fail: 0
  absence: 3600000ms
  after:
    step:
      - power cycle
      - client work
      - alert
      - alertmanager down
    warning:
      - alert
    pause:
      - repository moves
  timer: true
  starts-over: true
  resumes-now: true
expect:
  run: finished
