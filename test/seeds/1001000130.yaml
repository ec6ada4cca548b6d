# Seed 1001000130
# nodes: pve1 (6 packages), pve2 (5 packages), pve3 (5 packages); proxroll on pve3
# guests: ct 100 on pve1, ct 101 on pve1, ct 200 on pve2, vm 201 on pve2, ct 300 on pve3 HA deaf
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","200":"shutdown","300":"shutdown","all":"migrate","tag:odd":"shutdown"},"patch":{"101":{"name":"guest101"}}},"nodes":{"pve1":{"patch":false},"pve3":{"reboot":"always"}},"repair_dpkg":"always","attempts":{"refresh":3,"fetch":4,"guest":2,"upgrade":3,"reboot":1,"other":3},"windows":["sun 05:00-05:35","sun 06:15-07:02","daily 08:00-03:00"],"time_zone":"Europe/Berlin","backups":{"newest":"3d"},"machines":{"files":{"kind":"omv","vmid":300,"name":"guest300"}}}
# started by the timer, without an approval
# swarm: flapping, guest lock, guest moved, link, qdevice, every 480 s; 0 % of the calls fail; snapshots fail; after a step: client work, repository moves, version rejected; after a pause: repository moves, version rejected
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 1001000130
name: prod
kernel-noise: true
nodes:
  pve1:
    pve: 9
    memory: 32GiB
    osds: []
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    pending:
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
  pve2:
    pve: 9
    memory: 32GiB
    osds: []
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    pending:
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
  pve3:
    pve: 9
    memory: 32GiB
    osds: []
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    pending:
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
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 4400711498
    on-boot: true
    status: running
    storage: nas
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    tags:
      - odd
    config:
      agent: "1"
    inside:
      address: 10.97.0.54
      pending:
        - name: libxml2
          from: 2.12.7-1
          to: 2.12.7-2
          origin: Debian:13.2/stable
          changelog: unreachable
      services:
        - unbound.service
    storage: nas
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 4705198917
    on-boot: true
    status: running
    tags:
      - odd
    storage: nas
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 4612511864
    on-boot: true
    status: running
    tags:
      - odd
    config:
      agent: "1"
    inside:
      answers-after: 120000ms
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 7607517109
    on-boot: true
    status: running
    shutdown-time: never
    ha: {}
    config:
      agent: "1"
    inside:
      address: 10.97.0.53
      pending:
        - name: openmediavault
          from: 8.5.6-1
          to: 8.5.7-1
        - name: libssl3t64
          source: openssl
          from: 3.5.1-1
          to: 3.5.1-1+deb13u1
          origin: Debian-Security:13/stable-security
      services:
        - unbound.service
        - smbd.service
      product: omv
      settings:
        - nfs
      changes-settings:
        - samba
      work:
        - writer: alice
          of: /srv/data/report.odt
          after: 840000ms
          for: 780000ms
storages:
  nas:
    type: nvmeof
    shared: true
    served-by: 300
trigger: timer
config:
  drain: auto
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
      "100": shutdown
      "101": shutdown
      "200": shutdown
      "300": shutdown
      all: migrate
      tag:odd: shutdown
    patch:
      "101":
        snapshot: false
        name: guest101
  nodes:
    pve1:
      patch: false
    pve3:
      reboot: always
  repair_dpkg: always
  attempts:
    refresh: 3
    fetch: 4
    guest: 2
    upgrade: 3
    reboot: 1
    other: 3
  windows:
    - sun 05:00-05:35
    - sun 06:15-07:02
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  backups:
    newest: 3d
  machines:
    files:
      snapshot: false
      kind: omv
      vmid: 300
      name: guest300
chance:
  kinds:
    - flapping
    - guest lock
    - guest moved
    - link
    - qdevice
  every: 480000ms
  calls-fail: 0
  snapshots-fail: true
  rolls-back: kernel-in-next-turn
  takes-rollbacks: true
  after:
    step:
      - client work
      - repository moves
      - version rejected
    warning: []
    pause:
      - repository moves
      - version rejected
    handover: []
  timer: true
  starts-over: false
expect:
  run: finished
