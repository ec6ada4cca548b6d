# Seed 996029657
# nodes: pve1 (11 packages, a kernel, OSDs 0 1), pve2 (14 packages, OSDs 2 3), pve3 (12 packages, OSDs 4 5), pve4 (13 packages, OSDs 6 7), pve5 (12 packages, OSDs 8 9), pve6 (11 packages, OSDs 10 11); proxroll on pve2; Ceph: {"monitors":["pve4","pve5","pve6"],"crushNames":{"pve4":"oldname"}}
# guests: vm 100 on pve1, ct 200 on pve2, vm 201 on pve2, ct 202 on pve2, vm 300 on pve3 stopped, ct 301 on pve3 deaf, vm 400 on pve4 local deaf, ct 401 on pve4, vm 402 on pve4, vm 500 on pve5, vm 600 on pve6, vm 601 on pve6, ct 602 on pve6
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":1,"replica_age_minutes":180},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","200":"shutdown","202":"shutdown","400":"shutdown","401":"shutdown","602":"shutdown","all":"migrate"},"patch":{"200":{"name":"guest200","snapshot":false,"update":"update"},"201":{"name":"guest201","snapshot":false,"update":"update"},"202":{"name":"guest202","snapshot":false,"update":"update"},"300":{"name":"guest300","snapshot":false,"update":"update"},"400":{"name":"guest400","snapshot":false,"update":"update"},"401":{"name":"guest401","snapshot":false,"update":"update"},"402":{"name":"guest402","snapshot":false,"update":"update"},"602":{"name":"guest602","snapshot":true,"update":"update"}}},"new_kernel":"try","reboot_by":"quick","on_repository_change":"continue","repair_dpkg":"always","machines":{"backup":{"kind":"pbs","vmid":301,"name":"guest301"}},"alertmanager":{"server":"http://192.0.2.9:9093","wait_for":["DiskFailing"]},"nodes":{"pve4":{"reboot_by":"quick","reboot":"always"}},"new_kernel_series_days":60}
# swarm: ceph rebalances, link, every 1800 s; 0 % of the calls fail; away for 1 h after a snapshot; snapshots fail; restarts do damage; after a step: pause, ceph rebalances, client work, alert, version rejected; after a warning: alert, client work; after a pause: timer, repository moves; after a handover: pause, power cycle
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 996029657
name: prod
kernel-noise: true
ceph:
  monitors:
    - pve4
    - pve5
    - pve6
  crush-names:
    pve4: oldname
rejections:
  - package: docker-ce
    version: 5:29.0.0-1
    machine: "200"
  - package: docker-ce
    version: "*29.0*"
    machine: "202"
  - package: docker-ce
    version: "*29.0*"
    machine: "300"
  - package: docker-ce
    version: "*29.0*"
    machine: "301"
  - package: docker-ce
    version: 5:29.0.0-1
    machine: "402"
alertmanager: 192.0.2.9:9093
nodes:
  pve1:
    pve: 9
    memory: 64GiB
    osds:
      - 0
      - 1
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
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: ceph-common
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mon
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mgr
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-osd
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mds
        from: 19.2.3-pve1
        to: 19.2.4-pve1
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: lost
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
        //10.98.0.100/films /srv/films cifs _netdev 0 0
    corosync-links: 2
    new-series: 7.0.14-30-pve
  pve2:
    pve: 9
    memory: 64GiB
    osds:
      - 2
      - 3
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: ceph-common
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mon
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mgr
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-osd
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mds
        from: 19.2.3-pve1
        to: 19.2.4-pve1
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    reboot-required:
      - libc6
    corosync-links: 2
    files:
      /etc/fstab: |
        //10.98.0.100/films /srv/films cifs _netdev 0 0
  pve3:
    pve: 9
    memory: 64GiB
    osds:
      - 4
      - 5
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
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: ceph-common
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mon
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mgr
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-osd
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mds
        from: 19.2.3-pve1
        to: 19.2.4-pve1
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    corosync-links: 2
    files:
      /etc/fstab: |
        //10.98.0.100/films /srv/films cifs _netdev 0 0
  pve4:
    pve: 9
    memory: 64GiB
    osds:
      - 6
      - 7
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
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: ceph-common
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mon
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mgr
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-osd
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mds
        from: 19.2.3-pve1
        to: 19.2.4-pve1
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    corosync-links: 2
    files:
      /etc/fstab: |
        //10.98.0.100/films /srv/films cifs _netdev 0 0
  pve5:
    pve: 9
    memory: 64GiB
    osds:
      - 8
      - 9
    pending:
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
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
      - name: ceph-common
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mon
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mgr
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-osd
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mds
        from: 19.2.3-pve1
        to: 19.2.4-pve1
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: lost
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface eno1 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports eno1

        auto vmbr1
        iface vmbr1 inet manual
        	bridge-ports none
      /etc/fstab: |
        //10.98.0.100/films /srv/films cifs _netdev 0 0
    corosync-links: 2
  pve6:
    pve: 9
    memory: 64GiB
    osds:
      - 10
      - 11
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
      - name: pve-ha-manager
        to: 5.0.8
        bytes: 90000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: ceph-common
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mon
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mgr
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-osd
        from: 19.2.3-pve1
        to: 19.2.4-pve1
      - name: ceph-mds
        from: 19.2.3-pve1
        to: 19.2.4-pve1
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    kernels:
      - 6.14.11-5-pve
    corosync-links: 2
    files:
      /etc/fstab: |
        //10.98.0.100/films /srv/films cifs _netdev 0 0
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 22422433536
    on-boot: true
    status: running
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 4527936906
    on-boot: true
    status: running
    config:
      agent: "1"
      mp0: /srv/films/new,mp=/data
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
        - name: libexpat1
          source: expat
          from: 2.7.1-2
          to: 2.7.1-2+deb13u1
          origin: Debian:13.2/stable
          changelog:
            - CVE-2026-1111
      services:
        - nginx.service
        - unbound.service
      update-command:
        upgrades: without-pins
    shutdown-time: 300000ms
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
      services:
        - nginx.service
      update-command:
        upgrades: all
  "202":
    kind: lxc
    name: guest202
    on: pve2
    memory: 6067632192
    on-boot: true
    status: running
    config:
      agent: "1"
      mp0: /srv/films/new,mp=/data
    inside:
      pending:
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
        - name: libssl3t64
          source: openssl
          from: 3.5.1-1
          to: 3.5.1-1+deb13u1
          origin: Debian-Security:13/stable-security
      services:
        - nginx.service
        - unbound.service
      update-command:
        upgrades: all
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 2034633968
    on-boot: true
    status: stopped
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
      services:
        - nginx.service
      update-command:
        upgrades: all
    storage: tank
    disk: 8GiB
    replicas:
      pve1:
        age: 960000ms
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 1GiB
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
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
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
          for: 540000ms
        - task: backup
          of: tank:vm/105
          after: 600000ms
          for: 960000ms
      update-command:
        upgrades: all
    storage: tank
    disk: 8GiB
    replicas:
      pve4:
        age: 3240000ms
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 1107993539
    on-boot: true
    status: running
    storage: local
    shutdown-time: never
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
        - name: libssl3t64
          source: openssl
          from: 3.5.1-1
          to: 3.5.1-1+deb13u1
          origin: Debian-Security:13/stable-security
        - name: libexpat1
          source: expat
          from: 2.7.1-2
          to: 2.7.1-2+deb13u1
          origin: Debian:13.2/stable
          changelog:
            - CVE-2026-1111
      services:
        - nginx.service
      failing:
        - nginx
      update-command:
        upgrades: without-pins
  "401":
    kind: lxc
    name: guest401
    on: pve4
    memory: 1533789571
    on-boot: true
    status: running
    config:
      agent: "1"
      mp0: /srv/films/new,mp=/data
    inside:
      pending:
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
      services:
        - nginx.service
      update-command:
        upgrades: all
  "402":
    kind: qemu
    name: guest402
    on: pve4
    memory: 1075371761
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
        - name: libexpat1
          source: expat
          from: 2.7.1-2
          to: 2.7.1-2+deb13u1
          origin: Debian:13.2/stable
          changelog:
            - CVE-2026-1111
      services:
        - nginx.service
      update-command:
        upgrades: all
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 8313899866
    on-boot: true
    status: running
  "600":
    kind: qemu
    name: guest600
    on: pve6
    memory: 5777769870
    on-boot: true
    status: running
    shutdown-time: 360000ms
  "601":
    kind: qemu
    name: guest601
    on: pve6
    memory: 7367185697
    on-boot: true
    status: running
  "602":
    kind: lxc
    name: guest602
    on: pve6
    memory: 6151323912
    on-boot: true
    status: running
    config:
      agent: "1"
      mp0: /srv/films/new,mp=/data
    inside:
      pending:
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
        - name: libssl3t64
          source: openssl
          from: 3.5.1-1
          to: 3.5.1-1+deb13u1
          origin: Debian-Security:13/stable-security
      services:
        - nginx.service
      update-command:
        upgrades: without-pins
storages:
  nightly:
    type: pbs
    server: 10.98.1.45
  tank:
    type: zfspool
    content: images,rootdir
config:
  drain: always
  reboot: when-needed
  return_guests: false
  limits:
    moves_at_once: 1
    replica_age_minutes: 180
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
      "200": shutdown
      "202": shutdown
      "400": shutdown
      "401": shutdown
      "602": shutdown
      all: migrate
    patch:
      "200":
        name: guest200
        snapshot: false
        update: update
      "201":
        name: guest201
        snapshot: false
        update: update
      "202":
        name: guest202
        snapshot: false
        update: update
      "300":
        name: guest300
        snapshot: false
        update: update
      "400":
        name: guest400
        snapshot: false
        update: update
      "401":
        name: guest401
        snapshot: false
        update: update
      "402":
        name: guest402
        snapshot: false
        update: update
      "602":
        name: guest602
        snapshot: true
        update: update
  new_kernel: try
  reboot_by: quick
  on_repository_change: continue
  repair_dpkg: always
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 301
      name: guest301
  alertmanager:
    server: http://192.0.2.9:9093
    wait_for:
      - DiskFailing
  nodes:
    pve4:
      reboot_by: quick
      reboot: always
  new_kernel_series_days: 60
chance:
  kinds:
    - ceph rebalances
    - link
  every: 1800000ms
  calls-fail: 0
  snapshots-fail: true
  restarts-damage: true
  absence: 3600000ms
  after:
    step:
      - pause
      - ceph rebalances
      - client work
      - alert
      - version rejected
    warning:
      - alert
      - client work
    pause:
      - timer
      - repository moves
    handover:
      - pause
      - power cycle
  timer: true
  starts-over: true
expect:
  run: finished
