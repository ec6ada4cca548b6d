# Seed 7012284
# nodes: pve1 (9 packages), pve2 (7 packages), pve3 (nothing pending), pve4 (6 packages); proxroll on pve3
# guests: vm 100 on pve1 HA, ct 101 on pve1 HA, vm 102 on pve1 HA, vm 200 on pve2, vm 201 on pve2 stopped HA, vm 300 on pve3 stopped, vm 400 on pve4 deaf
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"}},"upgrade":"security","clean_up":"autoremove","attempts":{"refresh":3,"fetch":2,"guest":3,"upgrade":2,"reboot":4,"other":2}}
# swarm: guest refuses, service, every 120 s; 0.2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 7012284
name: prod
max-workers: 2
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    unused:
      - libunused1
  pve2:
    pve: 9
    memory: 64GiB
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
      - name: pve-container
        to: 6.0.18
        bytes: 170000
      - name: pve-ha-manager
        to: 5.0.8
        bytes: 90000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    unused:
      - libunused1
  pve4:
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
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 5614116988
    on-boot: true
    status: running
    ha: {}
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 2204937457
    on-boot: true
    status: running
    ha: {}
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 1969457916
    on-boot: true
    status: running
    ha: {}
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 6224703962
    on-boot: true
    status: running
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 11209892176
    on-boot: true
    status: stopped
    ha: {}
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 8913805717
    on-boot: true
    status: stopped
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 15610597754
    on-boot: true
    status: running
    shutdown-time: never
config:
  drain: when-rebooting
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
      all: migrate
  upgrade: security
  clean_up: autoremove
  attempts:
    refresh: 3
    fetch: 2
    guest: 3
    upgrade: 2
    reboot: 4
    other: 2
chance:
  kinds:
    - guest refuses
    - service
  every: 120000ms
  calls-fail: 0.002
expect:
  run: finished
