# Seed 82101044
# nodes: pve1 (9 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","all":"shutdown"},"patch":{"100":{"name":"guest100","snapshot":false}}},"new_kernel":"try","kernel_errors":"warn","on_repository_change":"continue","windows":["sun 05:00-05:43","sun 06:15-07:05","daily 08:00-03:00"],"time_zone":"Europe/Berlin","machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"restart","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2"},"ssh":{"user":"admin"}}},"nodes":{"pve1":{"reboot":"never"}},"timer":"approved-plans"}
# started by an operator with the plan that was shown
# targets: 100, machine:network, node:pve1
# swarm: disk full, new kernel hangs, every 1800 s; 0 % of the calls fail; after a step: power cycle, client work, version rejected, patched node gets worse, maintenance ended; after a warning: pause, alert; after a pause: repository moves, guest repository moves; after a handover: kill
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 82101044
name: prod
nodes:
  pve1:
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
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    storage-room:
      thin:
        total: 150GiB
        free: 80GiB
    thin-metadata-percent:
      thin: 99
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 15293985317
    on-boot: true
    status: running
    storage: thin
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
        - unbound.service
    shutdown-time: 480000ms
storages:
  thin:
    type: lvmthin
    content: images,rootdir
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: ugw
        name: net0
        model: B
        boot-time: 300000ms
        loses-orders: 1
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 300000ms
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: C
        uplink: 74:ac:b9:00:00:02
        boot-time: 60000ms
        is-deaf: true
    cables:
      pve1:
        - 74:ac:b9:00:00:02
approved: shown
targets:
  - "100"
  - machine:network
  - node:pve1
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 3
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
      all: shutdown
    patch:
      "100":
        name: guest100
        snapshot: false
  new_kernel: try
  kernel_errors: warn
  on_repository_change: continue
  windows:
    - sun 05:00-05:43
    - sun 06:15-07:05
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  machines:
    network:
      kind: unifi
      host: 192.0.2.1
      key:
        env: KEY
      action: restart
      devices:
        74:ac:b9:00:00:01: device0
        74:ac:b9:00:00:02: device1
        74:ac:b9:00:00:03: device2
      ssh:
        user: admin
  nodes:
    pve1:
      reboot: never
  timer: approved-plans
do:
  - when: pve/pve1/rejoin done
    node: pve1
    cannot-start:
      - 100
chance:
  kinds:
    - disk full
    - new kernel hangs
  every: 1800000ms
  calls-fail: 0
  rolls-back: kernel
  after:
    step:
      - power cycle
      - client work
      - version rejected
      - patched node gets worse
      - maintenance ended
    warning:
      - pause
      - alert
    pause:
      - repository moves
      - guest repository moves
    handover:
      - kill
  timer: true
  starts-over: true
expect:
  run: finished
