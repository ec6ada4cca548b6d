# Seed 83000337
# nodes: pve1 (5 packages), pve2 (6 packages), pve3 (8 packages, a kernel), pve4 (7 packages, a kernel), pve5 (nothing pending), pve6 (nothing pending); proxroll on pve4
# guests: ct 200 on pve2 HA, vm 201 on pve2, vm 202 on pve2 stopped, vm 300 on pve3, vm 301 on pve3, vm 302 on pve3, vm 400 on pve4, vm 401 on pve4, vm 402 on pve4, vm 600 on pve6, vm 601 on pve6 stopped, vm 602 on pve6 deaf
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"400":"shutdown","402":"shutdown","all":"migrate"},"patch":{}},"new_kernel":"boot","allow_removals":["libold*"],"on_repository_change":"continue","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6","checks":["http://:80/"]},"backup":{"kind":"pbs","vmid":200,"name":"guest200"},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"upgrade","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3","74:ac:b9:00:00:05":"device4","74:ac:b9:00:00:06":"device5"},"ssh":{"user":"admin"}}},"attempts":{"refresh":3,"fetch":4,"guest":4,"upgrade":1,"reboot":3,"other":3},"nodes":{"pve2":{"receive_guests":false}},"backups":{"newest":"3d"},"new_kernel_series_days":60,"timer":"approved-plans"}
# started by the timer, with an approval
# swarm: apt lock, boots without guests, disk full, qdevice, service, every 480 s; 0 % of the calls fail; away for 3 h after a snapshot; after a step: power cycle, client work, alert, guest repository moves, manual shutdown; after a warning: pause; after a pause: repository moves, guest repository moves; after a handover: kill, power cycle
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 83000337
name: prod
nodes:
  pve1:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
      - name: pve-container
        to: 6.0.18
        bytes: 170000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      libold1: 1.0-1
    removals:
      - libold1
    second-address: 10.99.1.1
    storage-room:
      thin:
        total: 150GiB
        free: 1MiB
    thin-metadata-percent:
      thin: 3
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
    esps:
      - 5C1A-93F0
    loader: grub
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface nic0 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports nic0
    second-address: 10.99.1.2
    storage-room:
      thin:
        total: 150GiB
        free: 0
    thin-metadata-percent:
      thin: 99
  pve3:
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
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
      - name: pve-container
        to: 6.0.18
        bytes: 170000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    second-address: 10.99.1.3
    storage-room:
      thin:
        total: 150GiB
        free: 80GiB
    thin-metadata-percent:
      thin: 60
    new-series: 7.0.14-30-pve
  pve4:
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
    second-address: 10.99.1.4
    storage-room:
      thin:
        total: 150GiB
        free: 1100MiB
    thin-metadata-percent:
      thin: 99
    new-series: 7.0.14-30-pve
  pve5:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    grub-on: /dev/mapper/pve-root
    installed:
      libold1: 1.0-1
    removals:
      - libold1
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
    second-address: 10.99.1.5
    storage-room:
      thin:
        total: 150GiB
        free: 1100MiB
    thin-metadata-percent:
      thin: 3
  pve6:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed-after-boot:
      - libc6
    second-address: 10.99.1.6
    storage-room:
      thin:
        total: 150GiB
        free: 5GiB
    thin-metadata-percent:
      thin: 99
guests:
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 1GiB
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
      work: []
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 6027972641
    on-boot: true
    status: running
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 1713290318
    on-boot: true
    status: stopped
    config:
      agent: "1"
    inside:
      answers-after: 120000ms
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 5676395736
    on-boot: true
    status: running
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 6358469848
    on-boot: true
    status: running
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 2327431324
    on-boot: true
    status: running
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 5881770759
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      answers-after: 60000ms
    storage: thin
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 2838478403
    on-boot: true
    status: running
  "402":
    kind: qemu
    name: guest402
    on: pve4
    memory: 2653598608
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      answers-after: 1800000ms
    storage: thin
  "600":
    kind: qemu
    name: guest600
    on: pve6
    memory: 4780832597
    on-boot: true
    status: running
  "601":
    kind: qemu
    name: guest601
    on: pve6
    memory: 4434851624
    on-boot: true
    status: stopped
  "602":
    kind: qemu
    name: guest602
    on: pve6
    memory: 6456630337
    on-boot: true
    status: running
    shutdown-time: never
storages:
  nightly:
    type: pbs
    server: 10.98.0.200
  thin:
    type: lvmthin
    content: images,rootdir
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
        after: 5040000ms
        for: 960000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 2700000ms
        for: 840000ms
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
    services:
      - nginx.service
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: C
        newer: 7.2.120.16300
        boot-time: 60000ms
        ignores-orders: 1
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: A
        uplink: 74:ac:b9:00:00:01
        boot-time: 360000ms
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: A
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 180000ms
      74:ac:b9:00:00:04:
        type: usw
        name: net3
        model: A
        uplink: 74:ac:b9:00:00:01
        boot-time: 60000ms
        ignores-orders: 1
      74:ac:b9:00:00:05:
        type: usw
        name: net4
        model: A
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 60000ms
      74:ac:b9:00:00:06:
        type: usw
        name: net5
        model: C
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 360000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:04
        - 74:ac:b9:00:00:04
      pve2:
        - 74:ac:b9:00:00:06
        - 74:ac:b9:00:00:02
      pve3:
        - 74:ac:b9:00:00:04
        - 74:ac:b9:00:00:02
      pve4:
        - 74:ac:b9:00:00:01
        - 74:ac:b9:00:00:05
      pve5:
        - 74:ac:b9:00:00:02
        - 74:ac:b9:00:00:02
      pve6:
        - 74:ac:b9:00:00:01
        - 74:ac:b9:00:00:04
trigger: timer
approved: stored
config:
  drain: auto
  reboot: when-needed
  return_guests: true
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
      "400": shutdown
      "402": shutdown
      all: migrate
    patch: {}
  new_kernel: boot
  allow_removals:
    - libold*
  on_repository_change: continue
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 0
    media:
      kind: linux
      host: 192.0.2.6
      checks:
        - http://:80/
    backup:
      snapshot: false
      kind: pbs
      vmid: 200
      name: guest200
    network:
      kind: unifi
      host: 192.0.2.1
      key:
        env: KEY
      action: upgrade
      devices:
        74:ac:b9:00:00:01: device0
        74:ac:b9:00:00:02: device1
        74:ac:b9:00:00:03: device2
        74:ac:b9:00:00:04: device3
        74:ac:b9:00:00:05: device4
        74:ac:b9:00:00:06: device5
      ssh:
        user: admin
  attempts:
    refresh: 3
    fetch: 4
    guest: 4
    upgrade: 1
    reboot: 3
    other: 3
  nodes:
    pve2:
      receive_guests: false
  backups:
    newest: 3d
  new_kernel_series_days: 60
  timer: approved-plans
chance:
  kinds:
    - apt lock
    - boots without guests
    - disk full
    - qdevice
    - service
  every: 480000ms
  calls-fail: 0
  rolls-back: kernel-in-next-turn
  absence: 10800000ms
  after:
    step:
      - power cycle
      - client work
      - alert
      - guest repository moves
      - manual shutdown
    warning:
      - pause
    pause:
      - repository moves
      - guest repository moves
    handover:
      - kill
      - power cycle
  timer: true
  starts-over: false
expect:
  run: finished
