# Seed 8300752
# nodes: pve1 (7 packages, a kernel), pve2 (8 packages, a kernel), pve3 (8 packages, a kernel); proxroll on pve3
# guests: vm 100 on pve1, vm 101 on pve1 stopped local, ct 200 on pve2
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2,"moves_per_target":3,"memory_reserve_percent":20,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","200":"shutdown","all":"migrate"}},"reboot_by":"soft","deactivate_proxlb":true,"timer":"approved-plans"}
# started by the timer, with an approval
# swarm: failing postinst, guest refuses, kill, every 45 s; 2 % of the calls fail; away for 8 h after a snapshot
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 8300752
name: prod
nodes:
  pve1:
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: lost
    proxlb: true
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 6058945437
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      answers-after: 120000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 10343161853
    on-boot: true
    status: stopped
    storage: local
    shutdown-time: 300000ms
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 20264627626
    on-boot: true
    status: running
    storage: nas
    shutdown-time: 300000ms
storages:
  nas:
    type: nfs
    served-by: 100
trigger: timer
approved: stored
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 2
    moves_per_target: 3
    memory_reserve_percent: 20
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
      "100": shutdown
      "101": shutdown
      "200": shutdown
      all: migrate
  reboot_by: soft
  deactivate_proxlb: true
  timer: approved-plans
chance:
  kinds:
    - failing postinst
    - guest refuses
    - kill
  every: 45000ms
  calls-fail: 0.02
  absence: 28800000ms
expect:
  run: finished
