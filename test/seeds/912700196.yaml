# Seed 912700196
# nodes: pve1 (3 packages), pve2 (4 packages, a kernel), pve3 (2 packages, a kernel), pve4 (4 packages, a kernel), pve5 (3 packages), pve6 (nothing pending); proxroll on pve4
# guests: vm 100 on pve1, vm 200 on pve2, ct 201 on pve2 local, ct 300 on pve3 stopped deaf, vm 301 on pve3
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","201":"shutdown","all":"migrate-or-shutdown","guest301":"shutdown"},"patch":{}},"nodes":{"pve5":{"patch":false},"pve6":{"reboot":"never"}},"on_repository_change":"continue","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"}}}
# started by an operator with the plan that was shown
# swarm: hold, link, every 1800 s; 0 % of the calls fail; away for 1 h after a snapshot; restarts do damage; after a step: pause, client work, alert, manual reboot; after a pause: timer, repository moves; after a handover: pause
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 912700196
name: prod
kernel-noise: true
nodes:
  pve1:
    pve: 8
    memory: 64GiB
    osds: []
    pending:
      - name: libpve-common-perl
        to: 8.3.8
        bytes: 180000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
  pve2:
    pve: 8
    memory: 64GiB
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
    new-kernel: 6.8.12-18-pve
  pve3:
    pve: 8
    memory: 64GiB
    osds: []
    pending:
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
    kernels:
      - 6.8.12-14-pve
  pve4:
    pve: 8
    memory: 64GiB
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
    new-kernel: 6.8.12-18-pve
  pve5:
    pve: 8
    memory: 64GiB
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
  pve6:
    pve: 8
    memory: 64GiB
    osds: []
    pending: []
    reboot-required:
      - libc6
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 13362790858
    on-boot: true
    status: running
    storage: nas
    tags:
      - red
    pool: prod
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 8840256442
    on-boot: true
    status: running
    tags:
      - blue
  "201":
    storage: local
    kind: lxc
    name: guest201
    on: pve2
    memory: 6235533458
    on-boot: true
    status: running
    tags:
      - red
    pool: prod
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 1GiB
    on-boot: true
    status: stopped
    shutdown-time: never
    tags:
      - red
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 5144460968
    on-boot: true
    status: running
    storage: nas
    tags: []
    pool: prod
    config:
      hostpci0: 0000:01:00.0
storages:
  nas:
    type: truenasplugin
    shared: true
    served-by: 201
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending:
      - name: openmediavault
        from: 8.5.6-1
        to: 8.5.7-1
    services:
      - smbd.service
    settings:
      - nfs
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 540000ms
        for: 720000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 1140000ms
        for: 360000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 720000ms
        for: 540000ms
  192.0.2.6:
    name: media
    pending:
      - name: apparmor
        from: 4.1.0-1
        to: 4.1.0-2
        origin: Debian:13.2/stable
        requests-reboot: true
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
    services:
      - nginx.service
approved: shown
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "100": shutdown
      "201": shutdown
      all: migrate-or-shutdown
      guest301: shutdown
    patch: {}
  nodes:
    pve5:
      patch: false
    pve6:
      reboot: never
  on_repository_change: continue
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
chance:
  kinds:
    - hold
    - link
  every: 1800000ms
  calls-fail: 0
  restarts-damage: true
  absence: 3600000ms
  after:
    step:
      - pause
      - client work
      - alert
      - manual reboot
    warning: []
    pause:
      - timer
      - repository moves
    handover:
      - pause
  timer: true
  starts-over: false
expect:
  run: finished
