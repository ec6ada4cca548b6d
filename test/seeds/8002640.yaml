# Seed 8002640
# nodes: pve1 (8 packages), pve2 (7 packages, a kernel), pve3 (7 packages), pve4 (6 packages, a kernel), pve5 (8 packages, a kernel); proxroll on pve4
# guests: ct 100 on pve1, vm 101 on pve1, ct 102 on pve1 stopped, vm 200 on pve2, vm 400 on pve4, ct 401 on pve4, ct 402 on pve4, vm 500 on pve5, vm 501 on pve5
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"}},"new_kernel":"try","kernel_errors":"warn","allow_removals":["libold*"],"attempts":{"refresh":4,"fetch":2,"guest":2,"upgrade":1,"reboot":2,"other":4}}
# swarm: boots without a link, clock, disk full, link, new kernel hangs, power cycle, every 120 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 8002640
name: prod
nodes:
  pve1:
    pve: 9
    memory: 32GiB
    osds: []
    pending:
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    esps:
      - 5C1A-93F0
    loader: grub
    installed:
      libold1: 1.0-1
    removals:
      - libold1
  pve2:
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
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    installed:
      libold1: 1.0-1
    removals:
      - libold1
  pve3:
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
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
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
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      libold1: 1.0-1
    removals:
      - libold1
  pve4:
    pve: 9
    memory: 32GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
  pve5:
    pve: 9
    memory: 32GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      libold1: 1.0-1
    removals:
      - libold1
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 2109949968
    on-boot: true
    status: running
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 1700559802
    on-boot: true
    status: stopped
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 7703985413
    on-boot: true
    status: running
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 1149317600
    on-boot: true
    status: running
  "401":
    kind: lxc
    name: guest401
    on: pve4
    memory: 2999579817
    on-boot: true
    status: running
  "402":
    kind: lxc
    name: guest402
    on: pve4
    memory: 3304304391
    on-boot: true
    status: running
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 5217080621
    on-boot: true
    status: running
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 3749060120
    on-boot: true
    status: running
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: false
  limits:
    moves_at_once: 1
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
  kernel_errors: warn
  allow_removals:
    - libold*
  attempts:
    refresh: 4
    fetch: 2
    guest: 2
    upgrade: 1
    reboot: 2
    other: 4
chance:
  kinds:
    - boots without a link
    - clock
    - disk full
    - link
    - new kernel hangs
    - power cycle
  every: 120000ms
  calls-fail: 0
expect:
  run: finished
