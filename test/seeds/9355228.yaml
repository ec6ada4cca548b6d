# Seed 9355228
# nodes: pve1 (nothing pending), pve2 (8 packages, a kernel), pve3 (nothing pending), pve4 (8 packages); proxroll on pve2
# guests: vm 100 on pve1 HA, vm 200 on pve2 HA, ct 201 on pve2 HA, vm 300 on pve3, vm 301 on pve3 HA
# quorum: {"qdevice":{}}
# config: {"drain":"auto","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"shutdown"},"patch":{"100":{"name":"guest100","snapshot":true},"200":{"name":"guest200","snapshot":false},"301":{"name":"guest301","snapshot":false}}},"kernel_errors":"pause","nodes":{"pve1":{"patch":false}},"clean_up":"autoclean"}
# swarm: backup, boots without storage, clock, guest appears, kernel error, login, new kernel hangs, qdevice, every 480 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 9355228
name: prod
quorum:
  qdevice: {}
nodes:
  pve1:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    unused:
      - libunused1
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
    unused:
      - libunused1
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
  pve4:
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
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    unused:
      - libunused1
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 18231401045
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
      hangs-once-upgraded: true
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 3212792013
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
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
        - unbound.service
      loses-services:
        - nginx.service
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 9267435869
    on-boot: true
    status: running
    ha: {}
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 7837115837
    on-boot: true
    status: running
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 4984617069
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
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
        - unbound.service
config:
  drain: auto
  reboot: when-needed
  return_guests: false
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
      all: shutdown
    patch:
      "100":
        name: guest100
        snapshot: true
      "200":
        name: guest200
        snapshot: false
      "301":
        name: guest301
        snapshot: false
  kernel_errors: pause
  nodes:
    pve1:
      patch: false
  clean_up: autoclean
chance:
  kinds:
    - backup
    - boots without storage
    - clock
    - guest appears
    - kernel error
    - login
    - new kernel hangs
    - qdevice
  every: 480000ms
  calls-fail: 0
expect:
  run: finished
