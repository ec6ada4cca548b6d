# Seed 7002616
# nodes: pve1 (7 packages), pve2 (6 packages), pve3 (8 packages, a kernel); proxroll on pve2
# guests: vm 100 on pve1, vm 200 on pve2, vm 201 on pve2, ct 202 on pve2, ct 300 on pve3, vm 301 on pve3 deaf, vm 302 on pve3 stopped
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"}},"new_kernel":"try-or-block","on_repository_change":"continue","clean_up":"autoremove","hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"]}
# swarm: hold, kill, login, qdevice, repository moves, every 480 s; 2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 7002616
name: prod
nodes:
  pve1:
    pve: 9
    memory: 128GiB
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
    grub-on: /dev/sda2
    unused:
      - libunused1
    corosync-links: 2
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
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    unused:
      - libunused1
    corosync-links: 2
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
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    corosync-links: 2
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 29163915520
    on-boot: true
    status: running
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 14523731957
    on-boot: true
    status: running
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 6532610300
    on-boot: true
    status: running
  "202":
    kind: lxc
    name: guest202
    on: pve2
    memory: 2737110666
    on-boot: true
    status: running
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 12597526801
    on-boot: true
    status: running
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 8660002435
    on-boot: true
    status: running
    shutdown-time: never
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 3646003747
    on-boot: true
    status: stopped
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: false
  limits:
    moves_at_once: 4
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
  new_kernel: try-or-block
  on_repository_change: continue
  clean_up: autoremove
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
chance:
  kinds:
    - hold
    - kill
    - login
    - qdevice
    - repository moves
  every: 480000ms
  calls-fail: 0.02
expect:
  run: finished
