# Seed 9001795
# nodes: pve1 (8 packages), pve2 (7 packages), pve3 (9 packages, a kernel); proxroll on pve3
# guests: ct 100 on pve1, ct 101 on pve1, vm 102 on pve1 stopped HA, ct 200 on pve2
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"guests_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":240},"guests":{"policy":{"all":"migrate"},"patch":{"tag:patch":true,"tag:frozen":"never"}},"after_first_node":"wait-for-new-kernel","timer":"approved-plans"}
# started by an operator with the plan that was shown
# swarm: failing postinst, guest deleted, power cycle, storage, every 1800 s; 0 % of the calls fail; snapshots fail; after a step: ceph rebalances, client work, alert, second run, repository moves, guest repository moves; after a warning: pause, alert
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 9001795
name: prod
nodes:
  pve1:
    pve: 9
    memory: 128GiB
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
    reboot-required:
      - libc6
  pve2:
    pve: 9
    memory: 128GiB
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
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
  pve3:
    pve: 9
    memory: 128GiB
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
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 3590904746
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
        - unbound.service
    tags:
      - patch
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 2392804942
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
        - unbound.service
      loses-services:
        - nginx.service
    tags:
      - frozen
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 2047623086
    on-boot: true
    status: stopped
    ha: {}
    config:
      agent: "1"
    inside:
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
        - unbound.service
    tags:
      - patch
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 15590884106
    on-boot: true
    status: running
approved: shown
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    guests_at_once: 2
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
    run: 240
  guests:
    policy:
      all: migrate
    patch:
      tag:patch: true
      tag:frozen: never
  after_first_node: wait-for-new-kernel
  timer: approved-plans
chance:
  kinds:
    - failing postinst
    - guest deleted
    - power cycle
    - storage
  every: 1800000ms
  calls-fail: 0
  snapshots-fail: true
  after:
    step:
      - ceph rebalances
      - client work
      - alert
      - second run
      - repository moves
      - guest repository moves
    warning:
      - pause
      - alert
    pause: []
  timer: true
  starts-over: false
expect:
  run: finished
