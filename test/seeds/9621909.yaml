# Seed 9621909
# nodes: pve1 (2 packages, a kernel), pve2 (4 packages), pve3 (3 packages), pve4 (nothing pending), pve5 (3 packages, a kernel); proxroll on pve3
# guests: ct 100 on pve1 stopped, vm 101 on pve1, vm 102 on pve1, vm 200 on pve2 deaf, vm 201 on pve2, vm 300 on pve3, ct 301 on pve3, vm 302 on pve3, vm 400 on pve4, ct 401 on pve4, ct 500 on pve5, vm 501 on pve5
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"},"patch":{"100":{"name":"guest100","snapshot":false},"101":{"name":"guest101","snapshot":true},"102":{"name":"guest102","snapshot":false},"200":{"name":"guest200","snapshot":true},"201":{"name":"guest201","snapshot":false},"300":{"name":"guest300","snapshot":false},"302":{"name":"guest302","snapshot":false},"401":{"name":"guest401","snapshot":true},"501":{"name":"guest501","snapshot":false}}}}
# swarm: clock, flapping, guest appears, login, every 120 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 9621909
name: prod
nodes:
  pve1:
    pve: 8
    memory: 32GiB
    osds: []
    pending:
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
  pve2:
    pve: 8
    memory: 32GiB
    osds: []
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
  pve3:
    pve: 8
    memory: 32GiB
    osds: []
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
  pve4:
    pve: 8
    memory: 32GiB
    osds: []
    pending: []
  pve5:
    pve: 8
    memory: 32GiB
    osds: []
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
    new-kernel: 6.8.12-18-pve
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 1GiB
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
        - unbound.service
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1812485838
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
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 3089617964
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
      loses-services:
        - nginx.service
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 4891345692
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
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
        - unbound.service
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 1240998626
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
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 3118798435
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
      services:
        - nginx.service
        - unbound.service
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 1683396022
    on-boot: true
    status: running
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 1737561334
    on-boot: true
    status: running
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
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 4932844084
    on-boot: true
    status: running
  "401":
    kind: lxc
    name: guest401
    on: pve4
    memory: 5424699702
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
  "500":
    kind: lxc
    name: guest500
    on: pve5
    memory: 4518122846
    on-boot: true
    status: running
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 1GiB
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
      services:
        - nginx.service
config:
  drain: auto
  reboot: when-needed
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
  guests:
    policy:
      all: migrate
    patch:
      "100":
        name: guest100
        snapshot: false
      "101":
        name: guest101
        snapshot: true
      "102":
        name: guest102
        snapshot: false
      "200":
        name: guest200
        snapshot: true
      "201":
        name: guest201
        snapshot: false
      "300":
        name: guest300
        snapshot: false
      "302":
        name: guest302
        snapshot: false
      "401":
        name: guest401
        snapshot: true
      "501":
        name: guest501
        snapshot: false
chance:
  kinds:
    - clock
    - flapping
    - guest appears
    - login
  every: 120000ms
  calls-fail: 0
expect:
  run: finished
