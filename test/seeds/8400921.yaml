# Seed 8400921
# nodes: pve1 (nothing pending), pve2 (nothing pending), pve3 (8 packages); proxroll on pve2
# guests: vm 100 on pve1, ct 101 on pve1 stopped, vm 200 on pve2, vm 201 on pve2 stopped, vm 202 on pve2
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"moves_per_target":3,"memory_reserve_percent":5,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"},"patch":{"101":{"name":"guest101","snapshot":false},"200":{"name":"guest200","snapshot":true},"201":{"name":"guest201","snapshot":false},"202":{"name":"guest202","snapshot":true}}},"on_repository_change":"continue","repair_dpkg":"never","machines":{"backup":{"kind":"pbs","vmid":100,"name":"guest100"},"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"restart","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2"}}},"attempts":{"refresh":2,"fetch":1,"guest":3,"upgrade":4,"reboot":1,"other":1}}
# swarm: guest appears, new kernel hangs, every 45 s; 2 % of the calls fail; away for 3 h after a snapshot
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 8400921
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
    pending: []
  pve3:
    pve: 9
    memory: 32GiB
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
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 4013189960
    on-boot: true
    status: running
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
      work:
        - task: backup
          of: tank:vm/105
          after: 3360000ms
          for: 360000ms
        - task: backup
          of: tank:vm/105
          after: 5220000ms
          for: 120000ms
        - task: backup
          of: tank:vm/105
          after: 2280000ms
          for: 780000ms
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 1GiB
    on-boot: true
    status: stopped
    config:
      agent: "1"
    inside:
      pending: []
      services:
        - nginx.service
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 2020826857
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
    shutdown-time: 240000ms
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 2474712365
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
    shutdown-time: 240000ms
  "202":
    kind: qemu
    name: guest202
    on: pve2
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
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending: []
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 1200000ms
        for: 900000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 5040000ms
        for: 540000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 840000ms
        for: 840000ms
  192.0.2.6:
    name: media
    pending:
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - nginx.service
      - unbound.service
    failing:
      - nginx
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: A
        newer: 7.2.120.16300
        boot-time: 180000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 300000ms
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: A
        uplink: 74:ac:b9:00:00:01
        boot-time: 120000ms
        loses-answers: 1
    cables:
      pve1:
        - 74:ac:b9:00:00:01
      pve2:
        - 74:ac:b9:00:00:02
      pve3:
        - 74:ac:b9:00:00:01
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    moves_per_target: 3
    memory_reserve_percent: 5
    failed_nodes: 2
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
      "101":
        name: guest101
        snapshot: false
      "200":
        name: guest200
        snapshot: true
      "201":
        name: guest201
        snapshot: false
      "202":
        name: guest202
        snapshot: true
  on_repository_change: continue
  repair_dpkg: never
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 100
      name: guest100
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 0
    media:
      kind: linux
      host: 192.0.2.6
    network:
      kind: unifi
      host: 192.0.2.1
      key:
        env: KEY
      action: restart
      devices:
        74:ac:b9:00:00:01: device0
        74:ac:b9:00:00:02: device1
        74:ac:b9:00:00:03: device2
  attempts:
    refresh: 2
    fetch: 1
    guest: 3
    upgrade: 4
    reboot: 1
    other: 1
chance:
  kinds:
    - guest appears
    - new kernel hangs
  every: 45000ms
  calls-fail: 0.02
  absence: 10800000ms
expect:
  run: finished
