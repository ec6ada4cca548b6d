# Seed 82000018
# nodes: pve1 (11 packages, a kernel), pve2 (12 packages, a kernel); proxroll on pve2
# guests: ct 200 on pve2, vm 201 on pve2, vm 202 on pve2
# quorum: {"qdevice":{}}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1,"moves_per_target":1,"memory_reserve_percent":20,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"restart","tag:odd":"block"},"patch":{"tag:patch":true,"tag:frozen":"never"}},"new_kernel":"boot","clean_up":"none","attempts":{"refresh":3,"fetch":1,"guest":2,"upgrade":4,"reboot":4,"other":3}}
# started by the timer, without an approval
# swarm: disk full, guest moved, hang, power cycle, power off, slow boot, every 1800 s; 0 % of the calls fail; after a step: power cycle, ceph rebalances, long backup, alert, guest started, lists refreshed, repository moves; after a warning: alert, client work; after a pause: guest repository moves; after a handover: pause, kill
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 82000018
name: prod
quorum:
  qdevice: {}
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: lxc-pve
        to: 7.0.0-1
        bytes: 1900000
      - name: pve-container
        to: 6.1.28
        bytes: 180000
      - name: pve-ha-manager
        to: 5.2.8
        bytes: 110000
      - name: pve-manager
        to: 9.3.1
        bytes: 4700000
        needs:
          - multipath-tools
          - nvme-cli
      - name: pve-qemu-kvm
        to: 11.1.3-1
        bytes: 34000000
      - name: qemu-server
        to: 9.2.24
        bytes: 430000
      - name: multipath-tools
        to: 0.11.1-2
        bytes: 400000
      - name: nvme-cli
        to: 2.13-2
        bytes: 800000
    new-kernel: 7.0.14-30-pve
    grub-on: /dev/sda2
    unused:
      - libunused1
  pve2:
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
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: lxc-pve
        to: 7.0.0-1
        bytes: 1900000
      - name: pve-container
        to: 6.1.28
        bytes: 180000
      - name: pve-ha-manager
        to: 5.2.8
        bytes: 110000
      - name: pve-manager
        to: 9.3.1
        bytes: 4700000
        needs:
          - multipath-tools
          - nvme-cli
      - name: pve-qemu-kvm
        to: 11.1.3-1
        bytes: 34000000
      - name: qemu-server
        to: 9.2.24
        bytes: 430000
      - name: multipath-tools
        to: 0.11.1-2
        bytes: 400000
      - name: nvme-cli
        to: 2.13-2
        bytes: 800000
    new-kernel: 7.0.14-30-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    unused:
      - libunused1
guests:
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 2148125222
    on-boot: true
    status: running
    tags:
      - odd
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 1579418592
    on-boot: true
    status: running
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 2066015656
    on-boot: true
    status: running
    tags:
      - odd
      - patch
    config:
      agent: "1"
    inside:
      pending:
        - name: libexpat1
          source: expat
          from: 2.7.1-2
          to: 2.7.1-2+deb13u1
          origin: Debian:13.2/stable
          changelog:
            - CVE-2026-1111
      services:
        - nginx.service
        - unbound.service
trigger: timer
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
    moves_per_target: 1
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
      all: restart
      tag:odd: block
    patch:
      tag:patch: true
      tag:frozen: never
  new_kernel: boot
  clean_up: none
  attempts:
    refresh: 3
    fetch: 1
    guest: 2
    upgrade: 4
    reboot: 4
    other: 3
chance:
  kinds:
    - disk full
    - guest moved
    - hang
    - power cycle
    - power off
    - slow boot
  every: 1800000ms
  calls-fail: 0
  after:
    step:
      - power cycle
      - ceph rebalances
      - long backup
      - alert
      - guest started
      - lists refreshed
      - repository moves
    warning:
      - alert
      - client work
    pause:
      - guest repository moves
    handover:
      - pause
      - kill
  timer: true
  starts-over: false
  edits: node-hook
expect:
  run: finished
