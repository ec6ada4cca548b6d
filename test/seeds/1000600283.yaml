# Seed 1000600283
# nodes: pve1 (nothing pending), pve2 (7 packages, a kernel); proxroll on pve2
# guests: vm 100 on pve1, ct 101 on pve1, vm 200 on pve2 stopped, vm 201 on pve2, ct 202 on pve2, ct 880 on pve2
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":60},"guests":{"policy":{"101":"shutdown","201":"shutdown","880":"shutdown","all":"migrate","type:ct":"shutdown","tag:odd":"leave","guest202":"shutdown"},"patch":{"type:ct":{"snapshot":"keep"},"pool:prod":{"snapshot":false},"pool:lab":true,"tag:red":true,"media880":{"backup":"dumps"}},"canaries":{"201":"guest201","880":"media880"}},"on_repository_change":"continue","accept_quorum_loss":true,"machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"}},"attempts":{"refresh":2,"fetch":4,"guest":3,"upgrade":1,"reboot":2,"other":3}}
# swarm: boots without storage, guest appears, hang, power off, slow boot, every 45 s; 0 % of the calls fail; away for 3 h after a snapshot; snapshots fail; after a step: client work, guest started; after a warning: client work; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 1000600283
name: prod
nodes:
  pve1:
    pve: 9
    memory: 32GiB
    osds: []
    pending: []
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
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1635710608
    on-boot: true
    status: running
    tags:
      - red
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 5472698442
    on-boot: true
    status: running
    storage: nas
    tags: []
    pool: prod
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 2271088472
    on-boot: true
    status: stopped
    tags:
      - red
    pool: lab
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 3100243416
    on-boot: true
    status: running
    storage: nas
    tags:
      - red
  "202":
    kind: lxc
    name: guest202
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    tags:
      - odd
      - blue
    storage: nas
    pool: prod
  "880":
    kind: lxc
    name: media880
    on: pve2
    on-boot: true
    memory: 512MiB
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
        - name: curl
          from: 8.14.1-2
          to: 8.14.1-2+deb13u1
          origin: Debian-Security:13/stable-security
      services:
        - nginx.service
    storage: subvols
    backup:
      storage: shared
    other-backups:
      - storage: dumps
        age: 216000000ms
      - storage: dumps
        age: 720000000ms
        notes: before the updates of proxroll run 20260104-0400-7a1c
        protected: false
    backup-time: 300000ms
    tags: []
storages:
  nas:
    type: truenasplugin
    shared: true
    served-by: 100
  dumps:
    type: dir
    content: backup
    prune-backups: keep-last=1
  subvols:
    type: lvmthin
    content: rootdir
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending:
      - name: libexpat1
        source: expat
        from: 2.7.1-2
        to: 2.7.1-2+deb13u1
        origin: Debian:13.2/stable
        changelog:
          - CVE-2026-1111
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 240000ms
        for: 1020000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 780000ms
        for: 60000ms
  192.0.2.6:
    name: media
    pending:
      - name: libxml2
        from: 2.12.7-1
        to: 2.12.7-2
        origin: Debian:13.2/stable
        changelog: unreachable
    services:
      - nginx.service
config:
  drain: when-rebooting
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
    run: 60
  guests:
    policy:
      "101": shutdown
      "201": shutdown
      "880": shutdown
      all: migrate
      type:ct: shutdown
      tag:odd: leave
      guest202: shutdown
    patch:
      type:ct:
        snapshot: keep
      pool:prod:
        snapshot: false
      pool:lab: true
      tag:red: true
      media880:
        backup: dumps
    canaries:
      "201": guest201
      "880": media880
  on_repository_change: continue
  accept_quorum_loss: true
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
  attempts:
    refresh: 2
    fetch: 4
    guest: 3
    upgrade: 1
    reboot: 2
    other: 3
do:
  - when: pve/pve2/return done
    person: starts-backup
    guest: 201
    takes: 20m
  - when: pve/pve2/rejoin done
    node: pve2
    cannot-start:
      - 200
      - 201
      - 202
      - 880
chance:
  kinds:
    - boots without storage
    - guest appears
    - hang
    - power off
    - slow boot
  every: 45000ms
  calls-fail: 0
  snapshots-fail: true
  rolls-back: kernel-in-next-turn
  absence: 10800000ms
  after:
    step:
      - client work
      - guest started
    warning:
      - client work
    pause:
      - repository moves
    handover: []
  timer: true
  starts-over: false
  accepts-plans: true
expect:
  run: finished
