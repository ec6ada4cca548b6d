# Seed 912700312
# nodes: pve1 (8 packages, OSDs 0 1), pve2 (8 packages, OSDs 2 3), pve3 (17 packages, a kernel, OSDs 4 5), pve4 (3 packages, OSDs 6 7); proxroll on pve3; Ceph: {"checks":{"POOL_NO_REDUNDANCY":{"severity":"HEALTH_WARN"}}}
# guests: ct 100 on pve1 stopped, vm 101 on pve1, vm 200 on pve2 stopped, ct 201 on pve2, ct 400 on pve4 deaf
# quorum: {"qdevice":{}}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"400":"block","all":"migrate"},"patch":{}},"new_kernel":"try","kernel_errors":"pause","deactivate_proxlb":true,"on_repository_change":"continue","repair_dpkg":"never","clean_up":"autoremove","machines":{"backup":{"kind":"pbs","vmid":400,"name":"guest400"},"pi":{"kind":"linux","host":"10.99.0.250"},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"restart","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3","74:ac:b9:00:00:05":"device4"},"ssh":{"user":"admin"}}},"storage_servers":{"nas":"10.98.0.201"},"windows":["sun 04:00-04:34","sun 05:15-05:56","daily 07:00-02:00"],"time_zone":"UTC","alertmanager":{"server":"http://192.0.2.9:9093","wait_for":["DiskFailing"]},"harmless_ceph_checks":["POOL_NO_REDUNDANCY"],"lead_node":"pve2","lead_days":14,"nodes":{"pve4":{"reboot":"never","receive_guests":false}},"restart_for_fixes":"all","hooks":{"machines":{"for":"machines","before":"/usr/local/sbin/before-machines","after":"/usr/local/sbin/after-machines"},"nodes":{"for":"nodes","before":"/usr/local/sbin/before-nodes","after":"/usr/local/sbin/after-nodes"},"run":{"for":"run","before":"/usr/local/sbin/before-run","after":"/usr/local/sbin/after-run"},"guests":{"for":"guests","before":"/usr/local/sbin/before-guests","after":"/usr/local/sbin/after-guests"}}}
# started by an operator with the plan that was shown
# swarm: backup, link, every 1800 s; 0 % of the calls fail; pools misbehave; after a step: power cycle, client work, version rejected, patched node gets worse; after a warning: client work; after a pause: timer, repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 912700312
name: prod
kernel-noise: true
quorum:
  qdevice: {}
ceph:
  checks:
    POOL_NO_REDUNDANCY:
      severity: HEALTH_WARN
alertmanager: 192.0.2.9:9093
nodes:
  pve1:
    pve: 9
    memory: 64GiB
    osds:
      - 0
      - 1
    pending:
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
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    read-only-firmware: true
    unused:
      - libunused1
    corosync-links: 2
  pve2:
    pve: 9
    memory: 64GiB
    osds:
      - 2
      - 3
    pending:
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
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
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
    corosync-links: 2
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
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    proxlb: true
    kernels:
      - 6.14.11-5-pve
    corosync-links: 2
    files:
      /usr/local/sbin/before-machines: |
        #!/bin/sh
        true
      /usr/local/sbin/after-machines: |
        #!/bin/sh
        test -e /root/after-machines || { touch /root/after-machines; exit 75; }
      /usr/local/sbin/before-nodes: |
        #!/bin/sh
        test -e /root/before-nodes || { touch /root/before-nodes; exit 75; }
      /usr/local/sbin/after-nodes: |
        #!/bin/sh
        true
      /usr/local/sbin/before-run: |
        #!/bin/sh
        test -e /root/before-run || { touch /root/before-run; exit 1; }
      /usr/local/sbin/after-run: |
        #!/bin/sh
        sleep 600 &
      /usr/local/sbin/before-guests: |
        #!/bin/sh
        sleep 780
      /usr/local/sbin/after-guests: |
        #!/bin/sh
        test -e /root/after-guests || { touch /root/after-guests; exit 75; }
  pve4:
    pve: 9
    memory: 64GiB
    osds:
      - 6
      - 7
    pending:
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
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
    grub-on: /dev/sda2
    corosync-links: 2
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 10751815362
    on-boot: true
    status: stopped
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 7095633210
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      answers-after: 120000ms
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 5001474904
    on-boot: true
    status: stopped
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    shutdown-time: 300000ms
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 7345930096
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
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 4740000ms
          for: 1140000ms
        - task: backup
          of: tank:vm/105
          after: 2880000ms
          for: 660000ms
storages:
  nightly:
    type: pbs
    server: 10.98.1.144
  nas:
    type: custom
    shared: true
    served-by: 201
machines:
  10.99.0.250:
    name: pi
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
    services:
      - nginx.service
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: C
        boot-time: 240000ms
        ignores-orders: 3
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 120000ms
        ignores-orders: 2
        loses-orders: 1
      74:ac:b9:00:00:03:
        type: usw
        name: net2
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 360000ms
        loses-orders: 1
      74:ac:b9:00:00:04:
        type: usw
        name: net3
        model: B
        uplink: 74:ac:b9:00:00:02
        boot-time: 60000ms
        loses-orders: 1
      74:ac:b9:00:00:05:
        type: uap
        name: net4
        model: B
        uplink: 74:ac:b9:00:00:02
        boot-time: 240000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:02
      pve2:
        - 74:ac:b9:00:00:02
      pve3:
        - 74:ac:b9:00:00:03
      pve4:
        - 74:ac:b9:00:00:04
approved: shown
config:
  drain: when-rebooting
  reboot: when-needed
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
      "400": block
      all: migrate
    patch: {}
  new_kernel: try
  kernel_errors: pause
  deactivate_proxlb: true
  on_repository_change: continue
  repair_dpkg: never
  clean_up: autoremove
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 400
      name: guest400
    pi:
      kind: linux
      host: 10.99.0.250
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
        74:ac:b9:00:00:04: device3
        74:ac:b9:00:00:05: device4
      ssh:
        user: admin
  storage_servers:
    nas: 10.98.0.201
  windows:
    - sun 04:00-04:34
    - sun 05:15-05:56
    - daily 07:00-02:00
  time_zone: UTC
  alertmanager:
    server: http://192.0.2.9:9093
    wait_for:
      - DiskFailing
  harmless_ceph_checks:
    - POOL_NO_REDUNDANCY
  lead_node: pve2
  lead_days: 14
  nodes:
    pve4:
      reboot: never
      receive_guests: false
  restart_for_fixes: all
  hooks:
    machines:
      for: machines
      before: /usr/local/sbin/before-machines
      after: /usr/local/sbin/after-machines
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
chance:
  kinds:
    - backup
    - link
  every: 1800000ms
  calls-fail: 0
  takes-rollbacks: true
  pools-misbehave: true
  after:
    step:
      - power cycle
      - client work
      - version rejected
      - patched node gets worse
    warning:
      - client work
    pause:
      - timer
      - repository moves
    handover: []
  timer: true
  starts-over: true
expect:
  run: finished
