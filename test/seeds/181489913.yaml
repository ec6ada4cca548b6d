# Seed 181489913
# nodes: pve1 (3 packages, a kernel), pve2 (4 packages, a kernel), pve3 (2 packages, a kernel); proxroll on pve2
# guests: vm 100 on pve1, vm 200 on pve2, ct 201 on pve2, ct 202 on pve2 HA, ct 300 on pve3 HA
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1,"replica_age_minutes":60,"guests_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":240},"guests":{"policy":{"201":"shutdown","all":"migrate","tag:odd":"migrate-with-disks"},"patch":{}},"kernel_errors":"warn","clean_up":"autoclean","machines":{"backup":{"kind":"pbs","vmid":202,"name":"guest202"},"files":{"kind":"omv","vmid":300,"name":"guest300"}},"attempts":{"refresh":4,"fetch":2,"guest":2,"upgrade":2,"reboot":3,"other":3},"windows":["sun 05:00-05:35","sun 06:15-06:47","daily 08:00-03:00"],"time_zone":"Europe/Berlin","timer":"approved-plans"}
# started by an operator with the plan that was shown
# only pve2
# swarm: boots without storage, failing postinst, guest moved, guest refuses, login, person, repository moves, service, every 1800 s; 0 % of the calls fail; after a step: client work, alert, alertmanager down, guest started, manual maintenance; after a warning: cancel, pause; after a pause: guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 181489913
name: prod
nodes:
  pve1:
    pve: 8
    memory: 64GiB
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
    new-kernel: 6.8.12-18-pve
    unused:
      - libunused1
    held:
      - libc6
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
    unused:
      - libunused1
  pve3:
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
    new-kernel: 6.8.12-18-pve
    unused:
      - libunused1
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface nic0 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports nic0
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 21533734981
    on-boot: true
    status: running
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 5571769223
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve1:
        age: 2460000ms
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 4622841301
    on-boot: true
    status: running
    storage: nas
  "202":
    kind: lxc
    name: guest202
    on: pve2
    memory: 3267908513
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: proxmox-backup-server
          from: 4.0.20-1
          to: 4.1.0-1
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 540000ms
          for: 300000ms
        - task: backup
          of: tank:vm/105
          after: 240000ms
          for: 840000ms
        - task: backup
          of: tank:vm/105
          after: 60000ms
          for: 1140000ms
    shutdown-time: 480000ms
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 6684234293
    on-boot: true
    status: running
    ha: {}
    shutdown-time: 420000ms
    config:
      agent: "1"
    inside:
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
          after: 780000ms
          for: 1200000ms
        - writer: alice
          of: /srv/data/report.odt
          after: 3540000ms
          for: 120000ms
        - writer: alice
          of: /srv/data/report.odt
          after: 660000ms
          for: 420000ms
storages:
  nas:
    type: nfs
    served-by: 300
  tank:
    type: zfspool
    content: images,rootdir
approved: shown
only:
  - pve2
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
    replica_age_minutes: 60
    guests_at_once: 3
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
    run: 240
  guests:
    policy:
      "201": shutdown
      all: migrate
      tag:odd: migrate-with-disks
    patch: {}
  kernel_errors: warn
  clean_up: autoclean
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 202
      name: guest202
    files:
      snapshot: false
      kind: omv
      vmid: 300
      name: guest300
  attempts:
    refresh: 4
    fetch: 2
    guest: 2
    upgrade: 2
    reboot: 3
    other: 3
  windows:
    - sun 05:00-05:35
    - sun 06:15-06:47
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  timer: approved-plans
chance:
  kinds:
    - boots without storage
    - failing postinst
    - guest moved
    - guest refuses
    - login
    - person
    - repository moves
    - service
  every: 1800000ms
  calls-fail: 0
  after:
    step:
      - client work
      - alert
      - alertmanager down
      - guest started
      - manual maintenance
    warning:
      - cancel
      - pause
    pause:
      - guest repository moves
  timer: true
  starts-over: false
  resumes-now: true
  edits: node-hook
expect:
  run: abandoned
