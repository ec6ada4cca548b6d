# Seed 2000212
# nodes: pve1 (3 packages, OSDs 0 1), pve2 (nothing pending, OSDs 2 3), pve3 (4 packages, a kernel, OSDs 4 5); proxroll on pve2; Ceph: {"monitors":["pve1","pve2","pve3"],"managers":["pve3","pve1"],"mds":["pve3","pve1"],"checks":{"POOL_NO_REDUNDANCY":{"severity":"HEALTH_WARN"}}}
# guests: ct 100 on pve1, vm 101 on pve1 HA, vm 102 on pve1 HA, ct 200 on pve2 HA, vm 201 on pve2 deaf, vm 202 on pve2 HA, vm 300 on pve3, ct 301 on pve3, vm 302 on pve3
# quorum: {}
# config: {"drain":"auto","reboot":"always","return_guests":true,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate","tag:odd":"migrate-with-disks"},"patch":{}},"kernel_errors":"warn","machines":{"backup":{"kind":"pbs","vmid":201,"name":"guest201"},"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"}},"harmless_ceph_checks":["POOL_NO_REDUNDANCY"]}
# started by the timer, without an approval
# swarm: boots without a link, power off, every 120 s; 0.2 % of the calls fail; away for 8 h after a snapshot
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 2000212
name: prod
ceph:
  monitors:
    - pve1
    - pve2
    - pve3
  managers:
    - pve3
    - pve1
  mds:
    - pve3
    - pve1
  checks:
    POOL_NO_REDUNDANCY:
      severity: HEALTH_WARN
nodes:
  pve1:
    pve: 8
    memory: 64GiB
    osds:
      - 0
      - 1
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
    osds:
      - 2
      - 3
    pending: []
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
    kind: lxc
    name: guest100
    on: pve1
    memory: 7276632972
    on-boot: true
    status: running
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 2582104561
    on-boot: true
    status: running
    ha: {}
    shutdown-time: 240000ms
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 6831493868
    on-boot: true
    status: running
    ha: {}
    shutdown-time: 300000ms
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 1550471127
    on-boot: true
    status: running
    ha: {}
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 6283403248
    on-boot: true
    status: running
    shutdown-time: never
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: proxmox-backup-server
          from: 4.0.20-1
          to: 4.1.0-1
        - name: proxmox-kernel-6.17.4-1-pve-signed
          to: 6.17.4-1
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: type=read-only,message=disk is away
      work: []
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 1706967338
    on-boot: true
    status: running
    ha: {}
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 5819265578
    on-boot: true
    status: running
    shutdown-time: 480000ms
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 5237945335
    on-boot: true
    status: running
    tags:
      - odd
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 7500050536
    on-boot: true
    status: running
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending:
      - name: openmediavault
        from: 8.5.6-1
        to: 8.5.7-1
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 360000ms
        for: 600000ms
  192.0.2.6:
    name: media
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
trigger: timer
config:
  drain: auto
  reboot: always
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
      all: migrate
      tag:odd: migrate-with-disks
    patch: {}
  kernel_errors: warn
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 201
      name: guest201
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 0
    media:
      kind: linux
      host: 192.0.2.6
  harmless_ceph_checks:
    - POOL_NO_REDUNDANCY
chance:
  kinds:
    - boots without a link
    - power off
  every: 120000ms
  calls-fail: 0.002
  absence: 28800000ms
expect:
  run: finished
