# Seed 87000828
# nodes: pve1 (17 packages, a kernel, OSDs 0 1), pve2 (18 packages, a kernel, OSDs 2 3), pve3 (15 packages, a kernel, OSDs 4 5), pve4 (14 packages, a kernel, OSDs 6 7), pve5 (16 packages, a kernel, OSDs 8 9); proxroll on pve1; Ceph: {"monitors":["pve3","pve4","pve5"],"managers":["pve4","pve5"],"mds":["pve3","pve1"],"rebalancingMs":300000,"checks":{"POOL_NO_REDUNDANCY":{"severity":"HEALTH_WARN"}}}
# guests: vm 100 on pve1, vm 101 on pve1 local, ct 200 on pve2, vm 201 on pve2 deaf, vm 202 on pve2, ct 300 on pve3, vm 301 on pve3, vm 400 on pve4 deaf, ct 401 on pve4, vm 402 on pve4, ct 500 on pve5
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"never","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"101":"leave","301":"block","500":"shutdown","all":"migrate-or-shutdown","tag:odd":"shutdown","guest100":"shutdown","guest400":"shutdown"},"patch":{"100":{"name":"guest100"},"200":{"name":"guest200","snapshot":true},"300":{"name":"guest300","snapshot":true},"401":{"name":"guest401","snapshot":true},"guest201":{},"guest202":{},"guest400":{"snapshot":true}}},"allow_removals":["libold*"],"windows":["sun 05:00-05:32","sun 06:15-06:52","daily 08:00-03:00"],"time_zone":"Europe/Berlin","nodes":{"pve3":{"receive_guests":false,"reboot":"never"}},"vm_memory":"used","harmless_ceph_checks":["POOL_NO_REDUNDANCY"],"hooks":{"guests":{"for":"guests","before":"/usr/local/sbin/before-guests","after":"/usr/local/sbin/after-guests","timeout_minutes":20,"retry_minutes":5,"only":["all"]},"machines":{"for":"machines","before":"/usr/local/sbin/before-machines","after":"/usr/local/sbin/after-machines","timeout_minutes":20,"retry_minutes":5}}}
# swarm: guest moved, login, every 480 s; 0 % of the calls fail; after a step: ceph rebalances, client work, guest repository moves; after a warning: alert, client work; after a pause: repository moves; after a handover: cancel, pause
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 87000828
name: prod
ceph:
  monitors:
    - pve3
    - pve4
    - pve5
  managers:
    - pve4
    - pve5
  mds:
    - pve3
    - pve1
  rebalancing-time: 300000ms
  checks:
    POOL_NO_REDUNDANCY:
      severity: HEALTH_WARN
routes:
  - through: 202
    to: 198.51.100.5
nodes:
  pve1:
    pve: 9
    memory: 32GiB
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
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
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
    redundant-storage:
      - nvme
    resync-time: 720000ms
    files:
      /usr/local/sbin/before-guests: |
        #!/bin/sh
        sleep 780
      /usr/local/sbin/after-guests: |
        #!/bin/sh
        sleep 780
      /usr/local/sbin/before-machines: |
        #!/bin/sh
        sleep 600 &
      /usr/local/sbin/after-machines: |
        #!/bin/sh
        true
  pve2:
    pve: 9
    memory: 32GiB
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
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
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
    installed:
      libold1: 1.0-1
    removals:
      - libold1
    redundant-storage:
      - nvme
    resync-time: 60000ms
  pve3:
    pve: 9
    memory: 32GiB
    osds:
      - 4
      - 5
    pending:
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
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
    redundant-storage:
      - nvme
    resync-time: 240000ms
  pve4:
    pve: 9
    memory: 32GiB
    osds:
      - 6
      - 7
    pending:
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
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
    redundant-storage:
      - nvme
    resync-time: 720000ms
  pve5:
    pve: 9
    memory: 32GiB
    osds:
      - 8
      - 9
    pending:
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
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
    redundant-storage:
      - nvme
    resync-time: 240000ms
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 3013874713
    on-boot: true
    status: running
    storage: remote
    config:
      agent: "1"
    inside:
      pending:
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
        - unbound.service
      hangs-once-upgraded: true
    tags:
      - blue
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    storage: local
    tags:
      - red
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu200
      agent: "1"
    inside:
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
      failing:
        - nginx
    tags: []
    pool: prod
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 2862629805
    on-boot: true
    status: running
    shutdown-time: never
    config:
      agent: "1"
      usb0: host=1-2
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
      failing:
        - nginx
    tags:
      - red
    pool: lab
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 2502831312
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu202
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
    tags:
      - red
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 4516010532
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu300
      agent: "1"
    inside:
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
    tags: []
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 3491995834
    on-boot: true
    status: running
    tags: []
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 2060027666
    on-boot: true
    status: running
    shutdown-time: never
    config:
      uid: uuuuuuuuuuuuuuuuu400
      agent: "1"
    tags:
      - odd
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
      services:
        - nginx.service
      loses-services:
        - nginx.service
    storage: remote
  "401":
    kind: lxc
    name: guest401
    on: pve4
    memory: 1GiB
    on-boot: true
    status: running
    tags:
      - odd
      - red
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
      services:
        - nginx.service
      loses-services:
        - nginx.service
      hangs-once-upgraded: true
    pool: lab
  "402":
    kind: qemu
    name: guest402
    on: pve4
    memory: 2380213771
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu402
    tags:
      - odd
    pool: lab
  "500":
    kind: lxc
    name: guest500
    on: pve5
    memory: 3732404053
    on-boot: true
    status: running
    storage: remote
    tags: []
    pool: lab
storages:
  remote:
    type: nfs
    server: 198.51.100.5
config:
  drain: when-rebooting
  reboot: never
  return_guests: true
  limits:
    moves_at_once: 1
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "101": leave
      "301": block
      "500": shutdown
      all: migrate-or-shutdown
      tag:odd: shutdown
      guest100: shutdown
      guest400: shutdown
    patch:
      "100":
        name: guest100
      "200":
        name: guest200
        snapshot: true
      "300":
        name: guest300
        snapshot: true
      "401":
        name: guest401
        snapshot: true
      guest201: {}
      guest202: {}
      guest400:
        snapshot: true
  allow_removals:
    - libold*
  windows:
    - sun 05:00-05:32
    - sun 06:15-06:52
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  nodes:
    pve3:
      receive_guests: false
      reboot: never
  vm_memory: used
  harmless_ceph_checks:
    - POOL_NO_REDUNDANCY
  hooks:
    guests:
      for: guests
      before: /usr/local/sbin/before-guests
      after: /usr/local/sbin/after-guests
      timeout_minutes: 20
      retry_minutes: 5
      only:
        - all
    machines:
      for: machines
      before: /usr/local/sbin/before-machines
      after: /usr/local/sbin/after-machines
      timeout_minutes: 20
      retry_minutes: 5
do:
  - when: pve/pve1/rejoin done
    node: pve1
    cannot-start:
      - 100
  - when: pve/pve2/rejoin done
    node: pve2
    cannot-start:
      - 202
  - when: pve/pve3/rejoin done
    node: pve3
    cannot-start:
      - 301
  - when: pve/pve4/rejoin done
    node: pve4
    cannot-start:
      - 402
  - when: pve/pve5/rejoin done
    node: pve5
    cannot-start:
      - 500
chance:
  kinds:
    - guest moved
    - login
  every: 480000ms
  calls-fail: 0
  after:
    step:
      - ceph rebalances
      - client work
      - guest repository moves
    warning:
      - alert
      - client work
    pause:
      - repository moves
    handover:
      - cancel
      - pause
  timer: true
  starts-over: false
  accepts-plans: true
expect:
  run: finished
