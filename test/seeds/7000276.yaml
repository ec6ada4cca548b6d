# Seed 7000276
# nodes: pve1 (nothing pending), pve2 (6 packages), pve3 (6 packages, a kernel), pve4 (7 packages, a kernel), pve5 (nothing pending); proxroll on pve4
# guests: vm 100 on pve1, vm 101 on pve1, vm 400 on pve4, vm 401 on pve4 stopped
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3,"moves_per_target":4,"memory_reserve_percent":5,"failed_nodes":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"}},"new_kernel":"try","repair_dpkg":"always"}
# swarm: boots without guests, flapping, guest appears, link, login, old kernel, slow boot, every 45 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 7000276
name: prod
nodes:
  pve1:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    grub-on: /dev/sda2
  pve2:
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
    esps:
      - 5C1A-93F0
    loader: grub
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/mapper/pve-root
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
      - name: pve-ha-manager
        to: 5.0.8
        bytes: 90000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
    loader: grub
  pve5:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 8475378018
    on-boot: true
    status: running
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 3811729338
    on-boot: true
    status: running
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 8148671922
    on-boot: true
    status: running
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 2035962330
    on-boot: true
    status: stopped
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 3
    moves_per_target: 4
    memory_reserve_percent: 5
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
      all: migrate
  new_kernel: try
  repair_dpkg: always
chance:
  kinds:
    - boots without guests
    - flapping
    - guest appears
    - link
    - login
    - old kernel
    - slow boot
  every: 45000ms
  calls-fail: 0
expect:
  run: finished
