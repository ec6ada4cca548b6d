# Seed 8400296
# nodes: pve1 (8 packages, a kernel), pve2 (nothing pending), pve3 (7 packages); proxroll on pve1
# guests: ct 200 on pve2, vm 300 on pve3, vm 301 on pve3 stopped, vm 302 on pve3
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2,"moves_per_target":3,"memory_reserve_percent":5,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"},"patch":{"200":{"name":"guest200","snapshot":true},"300":{"name":"guest300","snapshot":false},"301":{"name":"guest301","snapshot":true},"302":{"name":"guest302","snapshot":true}}},"kernel_errors":"pause","nodes":{"pve1":{"patch":false}},"windows":["sun 05:00-06:30","sun 07:10-23:59"],"time_zone":"Europe/Berlin","timer":"approved-plans"}
# started by the timer, with an approval
# swarm: apt lock, ceph rebalances, guest lock, next boot, every 480 s; 0 % of the calls fail; away for 168 h after a snapshot
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 8400296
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
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
      - name: pve-ha-manager
        to: 5.0.8
        bytes: 90000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
  pve3:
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
guests:
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 1482538421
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
      services:
        - nginx.service
        - unbound.service
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 4154023418
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
      services:
        - nginx.service
        - unbound.service
      loses-services:
        - nginx.service
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 4205430325
    on-boot: true
    status: stopped
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 2207129406
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
      services:
        - nginx.service
        - unbound.service
      failing:
        - nginx
trigger: timer
approved: stored
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 2
    moves_per_target: 3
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
      all: migrate
    patch:
      "200":
        name: guest200
        snapshot: true
      "300":
        name: guest300
        snapshot: false
      "301":
        name: guest301
        snapshot: true
      "302":
        name: guest302
        snapshot: true
  kernel_errors: pause
  nodes:
    pve1:
      patch: false
  windows:
    - sun 05:00-06:30
    - sun 07:10-23:59
  time_zone: Europe/Berlin
  timer: approved-plans
chance:
  kinds:
    - apt lock
    - ceph rebalances
    - guest lock
    - next boot
  every: 480000ms
  calls-fail: 0
  absence: 604800000ms
expect:
  run: finished
