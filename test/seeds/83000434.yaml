# Seed 83000434
# nodes: pve1 (12 packages, a kernel), pve2 (10 packages, a kernel), pve3 (11 packages, a kernel), pve4 (12 packages, a kernel), pve5 (nothing pending); proxroll on pve1
# guests: ct 100 on pve1, ct 101 on pve1, ct 102 on pve1 deaf, ct 300 on pve3 local, vm 500 on pve5, vm 501 on pve5
# quorum: {}
# config: {"drain":"always","reboot":"never","return_guests":true,"limits":{"moves_at_once":3,"replica_age_minutes":180},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10,"run":240},"guests":{"policy":{"100":"shutdown","101":"shutdown","102":"shutdown","300":"shutdown","all":"migrate"},"patch":{}},"nodes":{"pve5":{"patch":false}},"on_repository_change":"continue","repair_dpkg":"always","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"},"backup":{"kind":"pbs","vmid":500,"name":"guest500"}},"windows":["sun 05:00-05:48","sun 06:15-06:50","daily 08:00-03:00"],"time_zone":"Europe/Berlin","new_kernel_series_days":60,"timer":"approved-plans","hooks":{"machines":{"for":"machines","before":"/usr/local/sbin/before-machines","after":"/usr/local/sbin/after-machines","timeout_minutes":20,"retry_minutes":5},"nodes":{"for":"nodes","before":"/usr/local/sbin/before-nodes","after":"/usr/local/sbin/after-nodes"},"run":{"for":"run","before":"/usr/local/sbin/before-run","after":"/usr/local/sbin/after-run"},"guests":{"for":"guests","before":"/usr/local/sbin/before-guests","after":"/usr/local/sbin/after-guests"}}}
# swarm: old kernel, power cycle, power off, every 1800 s; 0 % of the calls fail; away for 168 h after a snapshot; after a step: cancel, ceph rebalances, client work, alert, alertmanager down, version rejected; after a pause: repository moves, guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 83000434
name: prod
max-workers: 4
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
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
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
    new-kernel: 7.0.14-30-pve
    files:
      /etc/fstab: |
        //192.0.2.5/films /srv/films cifs noauto,x-systemd.automount 0 0
      /usr/local/sbin/before-machines: |
        #!/bin/sh
        sleep 780
      /usr/local/sbin/after-machines: |
        #!/bin/sh
        test -e /root/after-machines || { touch /root/after-machines; exit 1; }
      /usr/local/sbin/before-nodes: |
        #!/bin/sh
        sleep 20
      /usr/local/sbin/after-nodes: |
        #!/bin/sh
        test -e /root/after-nodes || { touch /root/after-nodes; exit 75; }
      /usr/local/sbin/before-run: |
        #!/bin/sh
        sleep 20
      /usr/local/sbin/after-run: |
        #!/bin/sh
        test -e /root/after-run || { touch /root/after-run; exit 1; }
      /usr/local/sbin/before-guests: |
        #!/bin/sh
        sleep 600 &
      /usr/local/sbin/after-guests: |
        #!/bin/sh
        sleep 780
    new-series: 7.0.14-30-pve
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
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
    new-kernel: 7.0.14-30-pve
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface nic0 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports nic0
      /etc/fstab: |
        //192.0.2.5/films /srv/films cifs noauto,x-systemd.automount 0 0
    new-series: 7.0.14-30-pve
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
    new-kernel: 7.0.14-30-pve
    installed-after-boot:
      - libc6
    files:
      /etc/fstab: |
        //192.0.2.5/films /srv/films cifs noauto,x-systemd.automount 0 0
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
    new-kernel: 7.0.14-30-pve
    files:
      /etc/fstab: |
        //192.0.2.5/films /srv/films cifs noauto,x-systemd.automount 0 0
    new-series: 7.0.14-30-pve
  pve5:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
        //192.0.2.5/films /srv/films cifs noauto,x-systemd.automount 0 0
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 3407330408
    on-boot: true
    status: running
    config:
      mp0: /srv/films/new,mp=/data
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 3015580583
    on-boot: true
    status: running
    config:
      mp0: /srv/films/new,mp=/data
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 6686187191
    on-boot: true
    status: running
    shutdown-time: never
    config:
      mp0: /srv/films/new,mp=/data
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 2776669061
    on-boot: true
    status: running
    storage: local
    config:
      uid: uuuuuuuuuuuuuuuuu300
      mp0: /srv/films/new,mp=/data
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 8750851005
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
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
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work: []
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 9405344048
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu501
    storage: tank
    disk: 8GiB
    replicas:
      pve4:
        age: 5100000ms
storages:
  nightly:
    type: pbs
    server: 10.98.1.244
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
      - name: libxml2
        from: 2.12.7-1
        to: 2.12.7-2
        origin: Debian:13.2/stable
        changelog: unreachable
      - name: apparmor
        from: 4.1.0-1
        to: 4.1.0-2
        origin: Debian:13.2/stable
        requests-reboot: true
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work: []
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
      - name: libxml2
        from: 2.12.7-1
        to: 2.12.7-2
        origin: Debian:13.2/stable
        changelog: unreachable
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
config:
  drain: always
  reboot: never
  return_guests: true
  limits:
    moves_at_once: 3
    replica_age_minutes: 180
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
      "100": shutdown
      "101": shutdown
      "102": shutdown
      "300": shutdown
      all: migrate
    patch: {}
  nodes:
    pve5:
      patch: false
  on_repository_change: continue
  repair_dpkg: always
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 0
    media:
      kind: linux
      host: 192.0.2.6
    backup:
      snapshot: false
      kind: pbs
      vmid: 500
      name: guest500
  windows:
    - sun 05:00-05:48
    - sun 06:15-06:50
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  new_kernel_series_days: 60
  timer: approved-plans
  hooks:
    machines:
      for: machines
      before: /usr/local/sbin/before-machines
      after: /usr/local/sbin/after-machines
      timeout_minutes: 20
      retry_minutes: 5
    nodes:
      for: nodes
      before: /usr/local/sbin/before-nodes
      after: /usr/local/sbin/after-nodes
    run:
      for: run
      before: /usr/local/sbin/before-run
      after: /usr/local/sbin/after-run
    guests:
      for: guests
      before: /usr/local/sbin/before-guests
      after: /usr/local/sbin/after-guests
do:
  - when: start
    kernel: 7.0.14-30-pve
    regression: fails-unit
    unit: pveproxy
chance:
  kinds:
    - old kernel
    - power cycle
    - power off
  every: 1800000ms
  calls-fail: 0
  absence: 604800000ms
  after:
    step:
      - ceph rebalances
      - client work
      - alert
      - alertmanager down
      - version rejected
    warning: []
    pause:
      - repository moves
      - guest repository moves
    handover: []
  timer: true
  starts-over: false
  accepts-plans: true
  resumes-now: true
expect:
  run: finished
