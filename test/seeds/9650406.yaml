# Seed 9650406
# nodes: pve1 (8 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1 local, vm 101 on pve1 local
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"moves_per_target":3,"memory_reserve_percent":0,"failed_nodes":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","all":"shutdown"},"patch":{"100":{"name":"guest100","snapshot":false},"101":{"name":"guest101","snapshot":false}}},"windows":["sun 05:00-06:30","sun 07:10-23:59"],"time_zone":"Europe/Berlin"}
# swarm: apt lock, clock, failing postinst, flapping, link, qdevice, storage, every 120 s; 0.2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 9650406
name: prod
max-workers: 1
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
    new-kernel: 6.17.4-2-pve
    corosync-links: 2
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    storage: local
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
      services:
        - nginx.service
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    storage: local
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
      services:
        - nginx.service
      hangs-once-upgraded: true
    shutdown-time: 420000ms
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    moves_per_target: 3
    memory_reserve_percent: 0
    failed_nodes: 1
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
    patch:
      "100":
        name: guest100
        snapshot: false
      "101":
        name: guest101
        snapshot: false
  windows:
    - sun 05:00-06:30
    - sun 07:10-23:59
  time_zone: Europe/Berlin
chance:
  kinds:
    - apt lock
    - clock
    - failing postinst
    - flapping
    - link
    - qdevice
    - storage
  every: 120000ms
  calls-fail: 0.002
expect:
  run: finished
