# Seed 1000600276
# nodes: pve1 (4 packages), pve2 (6 packages, a kernel), pve3 (8 packages, a kernel); proxroll on pve2
# guests: ct 100 on pve1 stopped, vm 101 on pve1 deaf, vm 102 on pve1, ct 200 on pve2 stopped, ct 201 on pve2 stopped local deaf, ct 300 on pve3, ct 301 on pve3, ct 302 on pve3, ct 880 on pve1, ct 881 on pve1
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"102":"shutdown","201":"shutdown","300":"shutdown","302":"shutdown","880":"shutdown","881":"shutdown","all":"restart","tag:odd":"migrate"},"patch":{"101":{"name":"guest101","snapshot":"if-possible","backup":"nightly"},"300":{"name":"guest300","snapshot":"if-possible"},"302":{"name":"guest302","snapshot":"if-possible","backup":"nightly"},"880":{"name":"media880","snapshot":"if-possible","backup":"nightly"},"881":{"name":"media881","snapshot":"if-possible","backup":"nightly"}}},"new_kernel":"boot","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"},"backup":{"kind":"pbs","vmid":301,"name":"guest301","snapshot":"if-possible","backup":"nightly"}},"attempts":{"refresh":2,"fetch":2,"guest":4,"upgrade":2,"reboot":3,"other":1}}
# targets: machine:media, 101, 300, node:pve3
# swarm: archives locked, backup, slow boot, every 1800 s; 0 % of the calls fail; after a step: power cycle, ceph rebalances, long backup, client work, alert, alertmanager down, guest started, lists refreshed; after a warning: cancel, alert; after a pause: repository moves; after a handover: pause, kill
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 1000600276
name: prod
nodes:
  pve1:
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
      - name: pve-ha-manager
        to: 5.0.8
        bytes: 90000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
  pve3:
    pve: 9
    memory: 64GiB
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
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    reboot-required:
      - libc6
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 6977396776
    on-boot: true
    status: stopped
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    shutdown-time: never
    config:
      agent: "1"
    inside:
      pending:
        - name: libexpat1
          source: expat
          from: 2.7.1-2
          to: 2.7.1-2+deb13u1
          origin: Debian:13.2/stable
          changelog:
            - CVE-2026-1111
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - nginx.service
      failing:
        - nginx
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 4215405048
    on-boot: true
    status: running
    tags:
      - odd
    storage: filer
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 11287369109
    on-boot: true
    status: stopped
    tags:
      - odd
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 6871025933
    on-boot: true
    status: stopped
    storage: local
    shutdown-time: never
    tags:
      - odd
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 1287945116
    on-boot: true
    status: running
    tags:
      - odd
    config:
      agent: "1"
    inside:
      pending:
        - name: libexpat1
          source: expat
          from: 2.7.1-2
          to: 2.7.1-2+deb13u1
          origin: Debian:13.2/stable
          changelog:
            - CVE-2026-1111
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
      loses-services:
        - nginx.service
    storage: filer
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    tags:
      - odd
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: proxmox-backup-server
          from: 4.0.20-1
          to: 4.1.0-1
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 420000ms
          for: 300000ms
  "302":
    kind: lxc
    name: guest302
    on: pve3
    memory: 4198635605
    on-boot: true
    status: running
    storage: filer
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
  "880":
    kind: lxc
    name: media880
    on: pve1
    on-boot: true
    memory: 512MiB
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
        - name: curl
          from: 8.14.1-2
          to: 8.14.1-2+deb13u1
          origin: Debian-Security:13/stable-security
      services:
        - nginx.service
    storage: subvols
    config:
      mp0: /srv/media,mp=/media
    backup:
      storage: shared
    other-backups:
      - storage: nightly
        age: 288000000ms
      - storage: nightly
        age: 720000000ms
        notes: nightly
        protected: false
    backup-time: 2400000ms
  "881":
    kind: lxc
    name: media881
    on: pve1
    on-boot: true
    memory: 512MiB
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: curl
          from: 8.14.1-2
          to: 8.14.1-2+deb13u1
          origin: Debian-Security:13/stable-security
      services:
        - nginx.service
    storage: subvols
    config:
      mp0: /srv/media,mp=/media
      mp1: subvols:vm-881-disk-1,mp=/data,size=8G
    backup:
      storage: shared
    other-backups:
      - storage: nightly
        age: 86040000ms
      - storage: nightly
        age: 720000000ms
        notes: before the updates of proxroll run 20260104-0400-7a1c
        protected: false
    backup-time: 30000ms
storages:
  nightly:
    type: pbs
    server: 10.98.1.45
  filer:
    type: nfs
    server: 192.0.2.5
  dumps:
    type: dir
    content: backup
    prune-backups: keep-all=1
    total: 100GiB
    used: 98816MiB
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
        after: 0ms
        for: 720000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 1080000ms
        for: 840000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 4560000ms
        for: 900000ms
  192.0.2.6:
    name: media
    pending:
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
      - name: apparmor
        from: 4.1.0-1
        to: 4.1.0-2
        origin: Debian:13.2/stable
        requests-reboot: true
    services:
      - nginx.service
targets:
  - machine:media
  - "101"
  - "300"
  - node:pve3
config:
  drain: auto
  reboot: when-needed
  return_guests: false
  limits:
    moves_at_once: 3
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "102": shutdown
      "201": shutdown
      "300": shutdown
      "302": shutdown
      "880": shutdown
      "881": shutdown
      all: restart
      tag:odd: migrate
    patch:
      "101":
        name: guest101
        snapshot: if-possible
        backup: nightly
      "300":
        name: guest300
        snapshot: if-possible
      "302":
        name: guest302
        snapshot: if-possible
        backup: nightly
      "880":
        name: media880
        snapshot: if-possible
        backup: nightly
      "881":
        name: media881
        snapshot: if-possible
        backup: nightly
  new_kernel: boot
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
    backup:
      kind: pbs
      vmid: 301
      name: guest301
      snapshot: if-possible
      backup: nightly
  attempts:
    refresh: 2
    fetch: 2
    guest: 4
    upgrade: 2
    reboot: 3
    other: 1
do:
  - when: pve/pve3/rejoin done
    node: pve3
    cannot-start:
      - 300
      - 301
      - 302
  - when: machines/media/fetch done
    person: stops
chance:
  kinds:
    - archives locked
    - backup
    - slow boot
  every: 1800000ms
  calls-fail: 0
  after:
    step:
      - power cycle
      - ceph rebalances
      - long backup
      - client work
      - alert
      - alertmanager down
      - guest started
      - lists refreshed
    warning:
      - cancel
      - alert
    pause:
      - repository moves
    handover:
      - pause
      - kill
  timer: true
  starts-over: true
  resumes-now: true
expect:
  run: abandoned
