# Seed 7006744
# nodes: pve1 (8 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1 local, vm 101 on pve1 local, vm 102 on pve1 local
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","102":"shutdown","all":"shutdown"}},"kernel_errors":"warn","deactivate_proxlb":true,"clean_up":"autoremove"}
# swarm: hang, service, every 45 s; 0.2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 7006744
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
      - name: pve-container
        to: 6.0.18
        bytes: 170000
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
    proxlb: true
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
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 2842221575
    on-boot: true
    status: running
    storage: local
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 2443169916
    on-boot: true
    status: running
    storage: local
config:
  drain: auto
  reboot: when-needed
  return_guests: true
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
      "100": shutdown
      "101": shutdown
      "102": shutdown
      all: shutdown
  kernel_errors: warn
  deactivate_proxlb: true
  clean_up: autoremove
chance:
  kinds:
    - hang
    - service
  every: 45000ms
  calls-fail: 0.002
expect:
  run: finished
