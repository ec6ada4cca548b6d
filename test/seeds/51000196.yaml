# Seed 51000196
# nodes: pve1 (4 packages, a kernel), pve2 (nothing pending), pve3 (3 packages), pve4 (3 packages); proxroll on pve1
# guests: ct 100 on pve1, vm 101 on pve1, ct 200 on pve2, ct 300 on pve3 HA, ct 301 on pve3, vm 400 on pve4 stopped
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1,"moves_per_target":4,"memory_reserve_percent":20,"failed_nodes":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","300":"block","301":"shutdown","all":"shutdown","tag:odd":"migrate-with-disks"}},"upgrade":"security","upgrade_also":["pve-*","proxmox-*"],"machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"}},"vm_memory":"used","lead_node":"pve1","lead_days":5,"nodes":{"pve3":{"reboot":"never"}}}
# swarm: next boot, no fast restart, power cycle, qdevice, slow boot, every 45 s; 0 % of the calls fail; away for 3 h after a snapshot; pools misbehave; after a step: long backup, alert, guest repository moves; after a warning: pause; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 51000196
name: prod
kernel-noise: true
nodes:
  pve1:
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
    new-kernel: 6.8.12-18-pve
    kernel: 6.8.12-18-pve
  pve2:
    pve: 8
    memory: 32GiB
    osds: []
    pending: []
  pve3:
    pve: 8
    memory: 32GiB
    osds: []
    pending:
      - name: libc6
        to: 2.36-9+deb12u13
        origin: Debian-Security:12/oldstable-security
        bytes: 2700000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
  pve4:
    pve: 8
    memory: 32GiB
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
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    tags:
      - odd
    shutdown-time: 420000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    storage: nas
    tags:
      - odd
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 1200353426
    on-boot: true
    status: running
    tags:
      - odd
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 3358553569
    on-boot: true
    status: running
    tags:
      - odd
    storage: nas
    shutdown-time: 480000ms
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 3629831925
    on-boot: true
    status: stopped
storages:
  nas:
    type: nfs
    shared: true
    served-by: 100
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
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 180000ms
        for: 360000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 3060000ms
        for: 240000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 720000ms
        for: 180000ms
  192.0.2.6:
    name: media
    pending:
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - nginx.service
      - unbound.service
    hangs-once-upgraded: true
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
    moves_per_target: 4
    memory_reserve_percent: 20
    failed_nodes: 1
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
      "300": block
      "301": shutdown
      all: shutdown
      tag:odd: migrate-with-disks
  upgrade: security
  upgrade_also:
    - pve-*
    - proxmox-*
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 0
    media:
      kind: linux
      host: 192.0.2.6
  vm_memory: used
  lead_node: pve1
  lead_days: 5
  nodes:
    pve3:
      reboot: never
chance:
  kinds:
    - next boot
    - no fast restart
    - power cycle
    - qdevice
    - slow boot
  every: 45000ms
  calls-fail: 0
  pools-misbehave: true
  absence: 10800000ms
  after:
    step:
      - long backup
      - alert
      - guest repository moves
    warning:
      - pause
    pause:
      - repository moves
    handover: []
  timer: true
  starts-over: true
expect:
  run: finished
