# Seed 83000440
# nodes: pve1 (9 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1 local, ct 101 on pve1 local
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1,"moves_per_target":4,"memory_reserve_percent":0,"failed_nodes":0},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":60},"guests":{"policy":{"100":"shutdown","101":"shutdown","all":"shutdown"},"patch":{"all":true,"tag:frozen":"never"}},"clean_up":"none","attempts":{"refresh":3,"fetch":2,"guest":2,"upgrade":2,"reboot":4,"other":1},"windows":["sun 04:00-04:35","sun 05:15-05:50","daily 07:00-02:00"],"time_zone":"UTC","alertmanager":{"server":"http://192.0.2.9:9093","wait_for":["DiskFailing"]},"hooks":{"machines":{"for":"machines","before":"/usr/local/sbin/before-machines","after":"/usr/local/sbin/after-machines"}}}
# swarm: failing postinst, hang, power off, service, torn, every 45 s; 0 % of the calls fail; away for 168 h after a snapshot; snapshots fail; restarts do damage; after a step: ceph rebalances, client work, guest repository moves; after a warning: cancel, alert
intent: Whatever goes wrong, nothing must break, and the run must end when a person cancels it
world: empty
own-node: pve1
seed: 83000440
name: prod
alertmanager: 192.0.2.9:9093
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    unused:
      - libunused1
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface eno1 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports eno1

        auto vmbr1
        iface vmbr1 inet manual
        	bridge-ports none
      /usr/local/sbin/before-machines: |
        #!/bin/sh
        true
      /usr/local/sbin/after-machines: |
        #!/bin/sh
        test -e /root/after-machines || { touch /root/after-machines; exit 1; }
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 3899015752
    on-boot: true
    status: running
    storage: local
    config:
      agent: "1"
    inside:
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: libexpat1
          source: expat
          from: 2.7.1-2
          to: 2.7.1-2+deb13u1
          origin: Debian:13.2/stable
          changelog:
            - CVE-2026-1111
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - nginx.service
        - unbound.service
    tags:
      - patch
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    storage: local
    config:
      agent: "1"
    inside:
      pending:
        - name: libssl3t64
          source: openssl
          from: 3.5.1-1
          to: 3.5.1-1+deb13u1
          origin: Debian-Security:13/stable-security
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - nginx.service
    tags:
      - patch
    shutdown-time: 420000ms
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
    moves_per_target: 4
    memory_reserve_percent: 0
    failed_nodes: 0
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
      "100": shutdown
      "101": shutdown
      all: shutdown
    patch:
      all: true
      tag:frozen: never
  clean_up: none
  attempts:
    refresh: 3
    fetch: 2
    guest: 2
    upgrade: 2
    reboot: 4
    other: 1
  windows:
    - sun 04:00-04:35
    - sun 05:15-05:50
    - daily 07:00-02:00
  time_zone: UTC
  alertmanager:
    server: http://192.0.2.9:9093
    wait_for:
      - DiskFailing
  hooks:
    machines:
      for: machines
      before: /usr/local/sbin/before-machines
      after: /usr/local/sbin/after-machines
chance:
  kinds:
    - failing postinst
    - hang
    - power off
    - service
    - torn
  every: 45000ms
  calls-fail: 0
  snapshots-fail: true
  rolls-back: kernel-in-next-turn
  restarts-damage: true
  absence: 604800000ms
  after:
    step:
      - ceph rebalances
      - client work
      - guest repository moves
    warning:
      - cancel
      - alert
    pause: []
    handover: []
  timer: true
  starts-over: false
  resumes-now: true
expect:
  run: abandoned
