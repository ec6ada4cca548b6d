# Seed 488081452
# nodes: pve1 (3 packages, a kernel), pve2 (15 packages, a kernel), pve3 (3 packages, a kernel); proxroll on pve2
# guests: vm 100 on pve1 HA, vm 101 on pve1, vm 102 on pve1, ct 200 on pve2 HA, vm 201 on pve2 HA, ct 880 on pve1 local, ct 881 on pve3
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3,"moves_per_target":2,"memory_reserve_percent":20,"failed_nodes":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":240},"guests":{"policy":{"101":"shutdown","102":"shutdown","880":"shutdown","881":"shutdown","all":"shutdown"},"patch":{"100":{"name":"guest100"},"101":{"name":"guest101","snapshot":true},"880":{"name":"media880","snapshot":"if-possible","backup":"dumps"},"881":{"name":"media881","snapshot":false,"backup":"dumps"}}},"deactivate_proxlb":true,"on_repository_change":"continue","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"}},"attempts":{"refresh":4,"fetch":3,"guest":2,"upgrade":4,"reboot":1,"other":2},"windows":["sun 05:00-05:33","sun 06:15-06:48","daily 08:00-03:00"],"time_zone":"Europe/Berlin","vm_memory":"used","unchecked_storage":["multipath"],"new_kernel_series_days":60,"restart_for_fixes":"all"}
# started by the timer, without an approval
# swarm: flapping, guest deleted, kill, lists locked, service, torn, every 1800 s; 0 % of the calls fail; away for 3 h after a snapshot; after a step: pause, client work, alert, second run, repository moves, guest repository moves; after a warning: alert
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 488081452
name: prod
kernel-noise: true
crs: ha=static
nodes:
  pve1:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: libexpat1
        source: expat
        from: 2.7.1-2
        to: 2.7.1-2+deb13u1
        origin: Debian:13.2/stable
        changelog:
          - CVE-2026-1111
      - name: libxml2
        from: 2.12.7-1
        to: 2.12.7-2
        origin: Debian:13.2/stable
        changelog: unreachable
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
    new-kernel: 7.0.14-30-pve
    proxlb: true
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    redundant-storage:
      - glusterfs
    resync-time: 60000ms
    storage-room:
      tight:
        total: 40GiB
        free: 9GiB
    new-series: 7.0.14-30-pve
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: lxc-pve
        to: 7.0.0-1
        bytes: 1900000
      - name: pve-container
        to: 6.1.28
        bytes: 180000
      - name: pve-ha-manager
        to: 5.2.8
        bytes: 110000
      - name: pve-manager
        to: 9.3.1
        bytes: 4700000
        needs:
          - multipath-tools
          - nvme-cli
      - name: pve-qemu-kvm
        to: 11.1.3-1
        bytes: 34000000
      - name: qemu-server
        to: 9.2.24
        bytes: 430000
      - name: multipath-tools
        to: 0.11.1-2
        bytes: 400000
      - name: nvme-cli
        to: 2.13-2
        bytes: 800000
      - name: libexpat1
        source: expat
        from: 2.7.1-2
        to: 2.7.1-2+deb13u1
        origin: Debian:13.2/stable
        changelog:
          - CVE-2026-1111
      - name: libxml2
        from: 2.12.7-1
        to: 2.12.7-2
        origin: Debian:13.2/stable
        changelog: unreachable
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
    new-kernel: 7.0.14-30-pve
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    redundant-storage:
      - glusterfs
    resync-time: 720000ms
    storage-room:
      tight:
        total: 40GiB
        free: 5GiB
    thin-profile-threshold:
      tight: 90
    new-series: 7.0.14-30-pve
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: libexpat1
        source: expat
        from: 2.7.1-2
        to: 2.7.1-2+deb13u1
        origin: Debian:13.2/stable
        changelog:
          - CVE-2026-1111
      - name: libxml2
        from: 2.12.7-1
        to: 2.12.7-2
        origin: Debian:13.2/stable
        changelog: unreachable
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
    new-kernel: 7.0.14-30-pve
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    redundant-storage:
      - glusterfs
    resync-time: 240000ms
    storage-room:
      tight:
        total: 40GiB
        free: 5GiB
    thin-profile-threshold:
      tight: 90
    new-series: 7.0.14-30-pve
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 7507603075
    on-boot: true
    status: running
    ha: {}
    config:
      uid: uuuuuuuuuuuuuuuuu100
      agent: "1"
    inside:
      address: 10.97.0.53
      pending:
        - name: libxml2
          from: 2.12.7-1
          to: 2.12.7-2
          origin: Debian:13.2/stable
          changelog: unreachable
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - unbound.service
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 6943689930
    on-boot: true
    status: running
    storage: tight
    config:
      uid: uuuuuuuuuuuuuuuuu101
      agent: "1"
    inside:
      address: 10.97.0.54
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: gitlab-runner
          from: 18.1.0-1
          to: 18.2.0-1
          bytes: 471859200
        - name: apparmor
          from: 4.1.0-1
          to: 4.1.0-2
          origin: Debian:13.2/stable
          requests-reboot: true
      services:
        - unbound.service
      failing:
        - gitlab-runner
    shutdown-time: 300000ms
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 6523986533
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      answers-after: 1800000ms
    storage: filer
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 5271523189
    on-boot: true
    status: running
    ha: {}
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 10902631069
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      answers-after: 120000ms
  "880":
    kind: lxc
    name: media880
    on: pve1
    on-boot: true
    memory: 512MiB
    inside:
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: curl
          from: 8.14.1-2
          to: 8.14.1-2+deb13u1
          origin: Debian-Security:13/stable-security
      services:
        - nginx.service
        - unbound.service
      loses-services:
        - nginx.service
    storage: local
    config:
      mp0: /srv/media,mp=/media
    backup:
      storage: shared
    other-backups:
      - storage: dumps
        age: 288000000ms
      - storage: dumps
        age: 720000000ms
        notes: before the updates of proxroll run 20260104-0400-7a1c
        protected: false
    backup-time: 300000ms
  "881":
    kind: lxc
    name: media881
    on: pve3
    on-boot: true
    memory: 512MiB
    inside:
      pending:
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
        age: 144000000ms
      - storage: dumps
        age: 720000000ms
        notes: before the updates of proxroll run 20260104-0400-7a1c
        protected: false
    backup-time: 300000ms
storages:
  filer:
    type: nfs
    server: 192.0.2.5
  tight:
    type: zfspool
    content: images,rootdir
  dumps:
    type: nfs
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
      - name: openmediavault
        from: 8.5.6-1
        to: 8.5.7-1
      - name: libxml2
        from: 2.12.7-1
        to: 2.12.7-2
        origin: Debian:13.2/stable
        changelog: unreachable
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 4680000ms
        for: 780000ms
  192.0.2.6:
    name: media
    pending:
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
      - name: libssl3t64
        source: openssl
        from: 3.5.1-1
        to: 3.5.1-1+deb13u1
        origin: Debian-Security:13/stable-security
      - name: libxml2
        from: 2.12.7-1
        to: 2.12.7-2
        origin: Debian:13.2/stable
        changelog: unreachable
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
    services:
      - nginx.service
trigger: timer
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 3
    moves_per_target: 2
    memory_reserve_percent: 20
    failed_nodes: 1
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
      "101": shutdown
      "102": shutdown
      "880": shutdown
      "881": shutdown
      all: shutdown
    patch:
      "100":
        snapshot: false
        name: guest100
      "101":
        name: guest101
        snapshot: true
      "880":
        name: media880
        snapshot: if-possible
        backup: dumps
      "881":
        name: media881
        snapshot: false
        backup: dumps
  deactivate_proxlb: true
  on_repository_change: continue
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 0
    media:
      kind: linux
      host: 192.0.2.6
  attempts:
    refresh: 4
    fetch: 3
    guest: 2
    upgrade: 4
    reboot: 1
    other: 2
  windows:
    - sun 05:00-05:33
    - sun 06:15-06:48
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  vm_memory: used
  unchecked_storage:
    - multipath
  new_kernel_series_days: 60
  restart_for_fixes: all
do:
  - when: +34s after backup of guest 880 begins
    node: pve1
    does: power-cycles
  - when: guests/ct 881 (media881)/vzdump done
    kill: agent
    restart-after: 2h
chance:
  kinds:
    - flapping
    - guest deleted
    - kill
    - lists locked
    - service
    - torn
  every: 1800000ms
  calls-fail: 0
  absence: 10800000ms
  after:
    step:
      - pause
      - client work
      - alert
      - second run
      - repository moves
      - guest repository moves
    warning:
      - alert
    pause: []
    handover: []
  timer: true
  starts-over: false
  accepts-plans: true
  edits: node-hook
expect:
  run: finished
