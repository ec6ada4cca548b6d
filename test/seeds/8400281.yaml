# Seed 8400281
# nodes: pve1 (3 packages), pve2 (3 packages), pve3 (nothing pending), pve4 (3 packages, a kernel); proxroll on pve2
# guests: vm 100 on pve1, ct 101 on pve1, ct 102 on pve1, vm 200 on pve2, vm 201 on pve2, ct 400 on pve4, ct 401 on pve4, vm 402 on pve4
# quorum: {"qdevice":{}}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"replica_age_minutes":30},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","201":"shutdown","400":"shutdown","402":"shutdown","all":"shutdown"},"patch":{}},"allow_removals":["libold*"],"on_repository_change":"continue","repair_dpkg":"always","machines":{"backup":{"kind":"pbs","vmid":100,"name":"guest100"},"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"}},"hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"],"hooks":{"nodes":{"for":"nodes","before":"/usr/local/sbin/before-nodes","after":"/usr/local/sbin/after-nodes"},"run":{"for":"run","before":"/usr/local/sbin/before-run","after":"/usr/local/sbin/after-run"},"machines":{"for":"machines","before":"/usr/local/sbin/before-machines","after":"/usr/local/sbin/after-machines"},"guests":{"for":"guests","before":"/usr/local/sbin/before-guests","after":"/usr/local/sbin/after-guests"}}}
# swarm: clock, flapping, guest moved, login, power off, repository moves, every 480 s; 0 % of the calls fail; away for 8 h after a snapshot
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 8400281
name: prod
quorum:
  qdevice: {}
nodes:
  pve1:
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
    installed:
      libold1: 1.0-1
    removals:
      - libold1
    corosync-links: 2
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
    installed:
      libold1: 1.0-1
    removals:
      - libold1
    corosync-links: 2
    files:
      /usr/local/sbin/before-nodes: |
        #!/bin/sh
        sleep 600 &
      /usr/local/sbin/after-nodes: |
        #!/bin/sh
        test -e /root/after-nodes || { touch /root/after-nodes; exit 1; }
      /usr/local/sbin/before-run: |
        #!/bin/sh
        true
      /usr/local/sbin/after-run: |
        #!/bin/sh
        sleep 600 &
      /usr/local/sbin/before-machines: |
        #!/bin/sh
        test -e /root/before-machines || { touch /root/before-machines; exit 75; }
      /usr/local/sbin/after-machines: |
        #!/bin/sh
        test -e /root/after-machines || { touch /root/after-machines; exit 1; }
      /usr/local/sbin/before-guests: |
        #!/bin/sh
        sleep 600 &
      /usr/local/sbin/after-guests: |
        #!/bin/sh
        true
  pve3:
    pve: 8
    memory: 32GiB
    osds: []
    pending: []
    installed:
      libold1: 1.0-1
    removals:
      - libold1
    corosync-links: 2
  pve4:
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
    corosync-links: 2
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1GiB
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
          after: 4200000ms
          for: 840000ms
    storage: tank
    disk: 8GiB
    replicas:
      pve4:
        age: 240000ms
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 3051864015
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve2:
        age: 4860000ms
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 3809213490
    on-boot: true
    status: running
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    storage: nas
    shutdown-time: 420000ms
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 2022427952
    on-boot: true
    status: running
    storage: tank
    shutdown-time: 240000ms
    disk: 8GiB
    replicas:
      pve3:
        age: 1800000ms
  "401":
    kind: lxc
    name: guest401
    on: pve4
    memory: 3387259805
    on-boot: true
    status: running
  "402":
    kind: qemu
    name: guest402
    on: pve4
    memory: 2015314591
    on-boot: true
    status: running
    storage: nas
    shutdown-time: 300000ms
storages:
  nas:
    type: nfs
    served-by: 100
  tank:
    type: zfspool
    content: images,rootdir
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
    work: []
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
    services:
      - nginx.service
      - unbound.service
    loses-services:
      - nginx.service
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    replica_age_minutes: 30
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
      "201": shutdown
      "400": shutdown
      "402": shutdown
      all: shutdown
    patch: {}
  allow_removals:
    - libold*
  on_repository_change: continue
  repair_dpkg: always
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
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
  hooks:
    nodes:
      for: nodes
      before: /usr/local/sbin/before-nodes
      after: /usr/local/sbin/after-nodes
    run:
      for: run
      before: /usr/local/sbin/before-run
      after: /usr/local/sbin/after-run
    machines:
      for: machines
      before: /usr/local/sbin/before-machines
      after: /usr/local/sbin/after-machines
    guests:
      for: guests
      before: /usr/local/sbin/before-guests
      after: /usr/local/sbin/after-guests
chance:
  kinds:
    - clock
    - flapping
    - guest moved
    - login
    - power off
    - repository moves
  every: 480000ms
  calls-fail: 0
  absence: 28800000ms
expect:
  run: finished
