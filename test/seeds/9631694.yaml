# Seed 9631694
# nodes: pve1 (5 packages, a kernel), pve2 (8 packages, a kernel), pve3 (7 packages, a kernel); proxroll on pve1
# guests: vm 200 on pve2, vm 201 on pve2, vm 202 on pve2 local, ct 300 on pve3, vm 301 on pve3 stopped, vm 302 on pve3
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"202":"migrate-with-disks","all":"restart","tag:odd":"migrate-with-disks"}},"new_kernel":"try-or-block","repair_dpkg":"never"}
# swarm: flapping, guest moved, service, every 45 s; 0.2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 9631694
name: prod
max-workers: 4
nodes:
  pve1:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    reboot-required:
      - libc6
    held:
      - libpve-common-perl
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    held:
      - openssh-server
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    kernels:
      - 6.14.11-5-pve
    held:
      - pve-container
guests:
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 4449530832
    on-boot: true
    status: running
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 6132735351
    on-boot: true
    status: running
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 6726704885
    on-boot: true
    status: running
    storage: local
    tags:
      - odd
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 2843979415
    on-boot: true
    status: running
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 5163482535
    on-boot: true
    status: stopped
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 7491155557
    on-boot: true
    status: running
config:
  drain: auto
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
      "202": migrate-with-disks
      all: restart
      tag:odd: migrate-with-disks
  new_kernel: try-or-block
  repair_dpkg: never
chance:
  kinds:
    - flapping
    - guest moved
    - service
  every: 45000ms
  calls-fail: 0.002
expect:
  run: finished
