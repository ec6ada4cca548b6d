# Seed 28218784
# nodes: pve1 (8 packages), pve2 (nothing pending), pve3 (6 packages); proxroll on pve3
# guests: ct 100 on pve1 HA, ct 101 on pve1, vm 102 on pve1
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2,"replica_age_minutes":180},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"102":"block","all":"migrate","tag:odd":"migrate"},"patch":{"tag:patch":true,"tag:frozen":"never"},"canaries":{"101":"guest101","102":"guest102"}},"reboot_by":"auto","repair_dpkg":"never","nodes":{"pve3":{"reboot_by":"auto"},"pve1":{"reboot":"never"}},"new_kernel_series_days":60,"timer":"approved-plans"}
# swarm: boots without guests, guest lock, hold, login, qdevice, every 45 s; 0 % of the calls fail; snapshots fail; after a step: client work; after a warning: cancel; after a pause: timer
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 28218784
name: prod
ha:
  rules:
    - services:
        - ct:100
      nodes:
        - pve3
      affinity: negative
      strict: false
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: lost
  pve2:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
  pve3:
    pve: 9
    memory: 128GiB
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
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 12634635260
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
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
    tags:
      - patch
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 6335131786
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
        - name: libssl3t64
          source: openssl
          from: 3.5.1-1
          to: 3.5.1-1+deb13u1
          origin: Debian-Security:13/stable-security
        - name: libxml2
          from: 2.12.7-1
          to: 2.12.7-2
          origin: Debian:13.2/stable
          changelog: unreachable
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
    memory: 6869821450
    on-boot: true
    status: running
    tags:
      - odd
storages:
  tank:
    type: zfspool
    content: images,rootdir
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 2
    replica_age_minutes: 180
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "102": block
      all: migrate
      tag:odd: migrate
    patch:
      tag:patch: true
      tag:frozen: never
    canaries:
      "101": guest101
      "102": guest102
  reboot_by: auto
  repair_dpkg: never
  nodes:
    pve3:
      reboot_by: auto
    pve1:
      reboot: never
  new_kernel_series_days: 60
  timer: approved-plans
chance:
  kinds:
    - boots without guests
    - guest lock
    - hold
    - login
    - qdevice
  every: 45000ms
  calls-fail: 0
  snapshots-fail: true
  after:
    step:
      - client work
    warning:
      - cancel
    pause:
      - timer
  timer: true
  starts-over: true
  accepts-plans: true
expect:
  run: finished
