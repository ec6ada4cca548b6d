# Seed 7018667
# nodes: pve1 (5 packages), pve2 (6 packages), pve3 (6 packages, a kernel); proxroll on pve2
# guests: vm 200 on pve2 HA, vm 300 on pve3, ct 301 on pve3 HA, vm 302 on pve3
# quorum: {}
# config: {"drain":"always","reboot":"always","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":60},"guests":{"policy":{"all":"migrate"}},"kernel_errors":"warn","deactivate_proxlb":true}
# swarm: backup, clock, power cycle, service, every 120 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 7018667
name: prod
crs: ha=static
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
  pve2:
    pve: 9
    memory: 32GiB
    osds: []
    pending:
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
  pve3:
    pve: 9
    memory: 32GiB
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    new-kernel: 6.17.4-2-pve
    proxlb: true
    held:
      - openssh-server
guests:
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 1865603530
    on-boot: true
    status: running
    ha: {}
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 2035484118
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
config:
  drain: always
  reboot: always
  return_guests: true
  limits:
    moves_at_once: 1
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
    run: 60
  guests:
    policy:
      all: migrate
  kernel_errors: warn
  deactivate_proxlb: true
chance:
  kinds:
    - backup
    - clock
    - power cycle
    - service
  every: 120000ms
  calls-fail: 0
expect:
  run: finished
