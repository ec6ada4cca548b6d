# Seed 9356948
# nodes: pve1 (nothing pending), pve2 (8 packages), pve3 (nothing pending), pve4 (6 packages, a kernel), pve5 (8 packages, a kernel), pve6 (nothing pending); proxroll on pve1
# guests: vm 300 on pve3, ct 400 on pve4, vm 401 on pve4, ct 500 on pve5 deaf, vm 501 on pve5, vm 600 on pve6, ct 601 on pve6 stopped, vm 602 on pve6
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate","tag:odd":"migrate"},"patch":{"300":{"name":"guest300","snapshot":true},"400":{"name":"guest400","snapshot":true},"500":{"name":"guest500","snapshot":true},"601":{"name":"guest601","snapshot":false},"602":{"name":"guest602","snapshot":false}}},"attempts":{"refresh":4,"fetch":4,"guest":1,"upgrade":3,"reboot":1,"other":2},"windows":["sat 22:00-04:40","sun 06:02-23:00"],"time_zone":"UTC"}
# swarm: apt lock, clock, disk full, guest deleted, hold, new kernel hangs, storage, every 480 s; 0.2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 9356948
name: prod
max-workers: 1
nodes:
  pve1:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    corosync-links: 2
  pve2:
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
    corosync-links: 2
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    corosync-links: 2
  pve4:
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
    corosync-links: 2
  pve5:
    pve: 9
    memory: 64GiB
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    corosync-links: 2
  pve6:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    corosync-links: 2
guests:
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 21330420272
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
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 10425406872
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 6120024461
    on-boot: true
    status: running
    tags:
      - odd
  "500":
    kind: lxc
    name: guest500
    on: pve5
    memory: 1GiB
    on-boot: true
    status: running
    shutdown-time: never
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
      failing:
        - nginx
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 4478588762
    on-boot: true
    status: running
  "600":
    kind: qemu
    name: guest600
    on: pve6
    memory: 4173183872
    on-boot: true
    status: running
  "601":
    kind: lxc
    name: guest601
    on: pve6
    memory: 4116443420
    on-boot: true
    status: stopped
    tags:
      - odd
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
  "602":
    kind: qemu
    name: guest602
    on: pve6
    memory: 6206927258
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 2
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
      tag:odd: migrate
    patch:
      "300":
        name: guest300
        snapshot: true
      "400":
        name: guest400
        snapshot: true
      "500":
        name: guest500
        snapshot: true
      "601":
        name: guest601
        snapshot: false
      "602":
        name: guest602
        snapshot: false
  attempts:
    refresh: 4
    fetch: 4
    guest: 1
    upgrade: 3
    reboot: 1
    other: 2
  windows:
    - sat 22:00-04:40
    - sun 06:02-23:00
  time_zone: UTC
chance:
  kinds:
    - apt lock
    - clock
    - disk full
    - guest deleted
    - hold
    - new kernel hangs
    - storage
  every: 480000ms
  calls-fail: 0.002
expect:
  run: finished
