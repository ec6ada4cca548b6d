# Seed 81000223
# nodes: pve1 (nothing pending), pve2 (6 packages, a kernel), pve3 (6 packages), pve4 (8 packages, a kernel), pve5 (nothing pending), pve6 (7 packages, a kernel); proxroll on pve2
# guests: vm 100 on pve1, vm 101 on pve1 stopped, vm 200 on pve2, vm 300 on pve3 HA, vm 301 on pve3 HA, vm 302 on pve3 HA, vm 500 on pve5 local, vm 501 on pve5 HA, ct 502 on pve5 local, ct 600 on pve6 stopped HA, ct 601 on pve6, vm 602 on pve6
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"moves_per_target":1,"memory_reserve_percent":5,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"301":"shutdown","500":"shutdown","502":"shutdown","601":"shutdown","602":"shutdown","all":"migrate"}},"reboot_by":"auto","on_repository_change":"continue","timer":"approved-plans"}
# swarm: clock, hang, kill, slow boot, storage, every 120 s; 0.2 % of the calls fail; snapshots fail; after a step: pause, long backup, client work, alert, version rejected; after a warning: pause; after a pause: timer, repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 81000223
name: prod
nodes:
  pve1:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    new-kernel: 6.17.4-2-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
  pve3:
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
  pve4:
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
  pve5:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
  pve6:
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
    new-kernel: 6.17.4-2-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: lost
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 3856234352
    on-boot: true
    status: running
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 7245292437
    on-boot: true
    status: stopped
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 8121043146
    on-boot: true
    status: running
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 11833140803
    on-boot: true
    status: running
    ha: {}
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 4365310343
    on-boot: true
    status: running
    ha: {}
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 11966186922
    on-boot: true
    status: running
    storage: local
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
  "502":
    kind: lxc
    name: guest502
    on: pve5
    memory: 10876578261
    on-boot: true
    status: running
    storage: local
  "600":
    kind: lxc
    name: guest600
    on: pve6
    memory: 6212244220
    on-boot: true
    status: stopped
    ha: {}
  "601":
    kind: lxc
    name: guest601
    on: pve6
    memory: 5112073937
    on-boot: true
    status: running
    storage: nas
  "602":
    kind: qemu
    name: guest602
    on: pve6
    memory: 14567770727
    on-boot: true
    status: running
    storage: nas
storages:
  nas:
    type: nfs
    served-by: 301
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    moves_per_target: 1
    memory_reserve_percent: 5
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
      "301": shutdown
      "500": shutdown
      "502": shutdown
      "601": shutdown
      "602": shutdown
      all: migrate
  reboot_by: auto
  on_repository_change: continue
  timer: approved-plans
chance:
  kinds:
    - clock
    - hang
    - kill
    - slow boot
    - storage
  every: 120000ms
  calls-fail: 0.002
  snapshots-fail: true
  after:
    step:
      - pause
      - long backup
      - client work
      - alert
      - version rejected
    warning:
      - pause
    pause:
      - timer
      - repository moves
  timer: true
  starts-over: true
expect:
  run: finished
