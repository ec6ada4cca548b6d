# Seed 9350419
# nodes: pve1 (2 packages, OSDs 0 1), pve2 (4 packages, a kernel, OSDs 2 3), pve3 (4 packages, a kernel, OSDs 4 5); proxroll on pve2
# guests: vm 100 on pve1, vm 101 on pve1 HA, ct 102 on pve1 HA, ct 200 on pve2, vm 201 on pve2 HA deaf, vm 202 on pve2 HA, vm 300 on pve3 HA
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"},"patch":{"102":{"name":"guest102","snapshot":false},"200":{"name":"guest200","snapshot":false},"300":{"name":"guest300","snapshot":true}}},"on_repository_change":"continue","attempts":{"refresh":1,"fetch":4,"guest":1,"upgrade":4,"reboot":1,"other":3},"windows":["sun 05:00-06:30","sun 07:10-23:59"],"time_zone":"Europe/Berlin"}
# swarm: archives locked, boots without storage, qdevice, every 480 s; 2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 9350419
name: prod
nodes:
  pve1:
    pve: 8
    memory: 64GiB
    osds:
      - 0
      - 1
    pending:
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
  pve2:
    pve: 8
    memory: 64GiB
    osds:
      - 2
      - 3
    pending:
      - name: libc6
        to: 2.36-9+deb12u13
        origin: Debian-Security:12/oldstable-security
        bytes: 2700000
      - name: libpve-common-perl
        to: 8.3.8
        bytes: 180000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
  pve3:
    pve: 8
    memory: 64GiB
    osds:
      - 4
      - 5
    pending:
      - name: libc6
        to: 2.36-9+deb12u13
        origin: Debian-Security:12/oldstable-security
        bytes: 2700000
      - name: libpve-common-perl
        to: 8.3.8
        bytes: 180000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 7391856695
    on-boot: true
    status: running
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 2087026192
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
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
      services:
        - nginx.service
      failing:
        - nginx
      loses-services:
        - nginx.service
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 1586665692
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
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
      loses-services:
        - nginx.service
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
    shutdown-time: never
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 7120701580
    on-boot: true
    status: running
    ha: {}
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 8053529680
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      pending: []
      services:
        - nginx.service
      failing:
        - nginx
config:
  drain: always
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
    patch:
      "102":
        name: guest102
        snapshot: false
      "200":
        name: guest200
        snapshot: false
      "300":
        name: guest300
        snapshot: true
  on_repository_change: continue
  attempts:
    refresh: 1
    fetch: 4
    guest: 1
    upgrade: 4
    reboot: 1
    other: 3
  windows:
    - sun 05:00-06:30
    - sun 07:10-23:59
  time_zone: Europe/Berlin
chance:
  kinds:
    - archives locked
    - boots without storage
    - qdevice
  every: 480000ms
  calls-fail: 0.02
expect:
  run: finished
