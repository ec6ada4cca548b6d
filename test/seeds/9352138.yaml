# Seed 9352138
# nodes: pve1 (nothing pending), pve2 (10 packages, a kernel), pve3 (8 packages, a kernel), pve4 (nothing pending), pve5 (6 packages, a kernel), pve6 (7 packages, a kernel); proxroll on pve5
# guests: vm 100 on pve1 local, vm 200 on pve2, ct 201 on pve2 HA deaf, vm 300 on pve3, vm 301 on pve3 HA, vm 302 on pve3, vm 400 on pve4, ct 401 on pve4 HA, vm 600 on pve6, vm 601 on pve6, vm 602 on pve6
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"leave","all":"migrate","tag:odd":"leave"},"patch":{"200":{"name":"guest200","snapshot":false},"300":{"name":"guest300","snapshot":false},"301":{"name":"guest301","snapshot":true},"302":{"name":"guest302","snapshot":true},"401":{"name":"guest401","snapshot":false},"600":{"name":"guest600","snapshot":false},"601":{"name":"guest601","snapshot":true},"602":{"name":"guest602","snapshot":true}}},"clean_up":"autoremove"}
# swarm: backup, clock, guest appears, guest moved, new kernel hangs, old kernel, power cycle, power off, every 480 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve5
seed: 9352138
name: prod
nodes:
  pve1:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    unused:
      - libunused1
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
  pve3:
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    unused:
      - libunused1
  pve4:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    unused:
      - libunused1
  pve5:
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
  pve6:
    pve: 9
    memory: 128GiB
    osds: []
    pending:
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    unused:
      - libunused1
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 39974359978
    on-boot: true
    status: running
    storage: local
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 1362118KiB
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
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 17493553546
    on-boot: true
    status: running
    ha: {}
    shutdown-time: never
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 7017658570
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
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 7619460817
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      pending:
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 8309502087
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
      loses-services:
        - nginx.service
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 9414137466
    on-boot: true
    status: running
    tags:
      - odd
  "401":
    kind: lxc
    name: guest401
    on: pve4
    memory: 5993981834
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
  "600":
    kind: qemu
    name: guest600
    on: pve6
    memory: 11559459822
    on-boot: true
    status: running
    tags:
      - odd
    config:
      agent: "1"
    inside:
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
      services:
        - nginx.service
  "601":
    kind: qemu
    name: guest601
    on: pve6
    memory: 1370204970
    on-boot: true
    status: running
    tags:
      - odd
    config:
      agent: "1"
    inside:
      pending:
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
  "602":
    kind: qemu
    name: guest602
    on: pve6
    memory: 6184644643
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
config:
  drain: always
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
      "100": leave
      all: migrate
      tag:odd: leave
    patch:
      "200":
        name: guest200
        snapshot: false
      "300":
        name: guest300
        snapshot: false
      "301":
        name: guest301
        snapshot: true
      "302":
        name: guest302
        snapshot: true
      "401":
        name: guest401
        snapshot: false
      "600":
        name: guest600
        snapshot: false
      "601":
        name: guest601
        snapshot: true
      "602":
        name: guest602
        snapshot: true
  clean_up: autoremove
chance:
  kinds:
    - backup
    - clock
    - guest appears
    - guest moved
    - new kernel hangs
    - old kernel
    - power cycle
    - power off
  every: 480000ms
  calls-fail: 0
expect:
  run: finished
