# Seed 83000368
# nodes: pve1 (16 packages, a kernel, OSDs 0 1), pve2 (18 packages, a kernel, OSDs 2 3), pve3 (17 packages, a kernel, OSDs 4 5); proxroll on pve3; Ceph: {"managers":["pve1","pve3"],"mds":["pve3","pve1"],"outOsds":[3],"rebalancingMs":420000}
# guests: vm 100 on pve1, vm 101 on pve1 local deaf, vm 200 on pve2, vm 201 on pve2 local deaf, ct 202 on pve2 local, ct 300 on pve3
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"101":"leave","201":"leave","202":"leave","all":"migrate","tag:odd":"restart"},"patch":{"101":{"name":"guest101","snapshot":false},"200":{"name":"guest200","snapshot":false},"300":{"name":"guest300","snapshot":false}},"canaries":{"200":"guest200","201":"guest201"}},"deactivate_proxlb":true,"upgrade":"security","clean_up":"autoremove","windows":["sun 05:00-05:33","sun 06:15-06:50","daily 08:00-03:00"],"time_zone":"Europe/Berlin","after_first_node":"wait","vm_memory":"used","timer":"approved-plans"}
# only pve1
# swarm: clock, service, every 45 s; 0.2 % of the calls fail; snapshots fail; after a step: long backup, alert, second run; after a warning: cancel, alert; after a pause: timer, repository moves, guest repository moves; after a handover: kill
intent: The report of a run that was cancelled during a reboot must name the guest that was left on the node
world: empty
own-node: pve3
seed: 83000368
name: prod
ceph:
  managers:
    - pve1
    - pve3
  mds:
    - pve3
    - pve1
  out-osds:
    - 3
  rebalancing-time: 420000ms
max-workers: 4
nodes:
  pve1:
    pve: 9
    memory: 128GiB
    osds:
      - 0
      - 1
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
    unused:
      - libunused1
  pve2:
    pve: 9
    memory: 128GiB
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
    proxlb: true
    unused:
      - libunused1
    kernels:
      - 6.14.11-5-pve
  pve3:
    pve: 9
    memory: 128GiB
    osds:
      - 4
      - 5
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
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
    unused:
      - libunused1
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
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 13131333029
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu100
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 17571557520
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
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 14045805891
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu200
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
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
        - unbound.service
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 5107628117
    on-boot: true
    status: running
    storage: local
    shutdown-time: never
  "202":
    kind: lxc
    name: guest202
    on: pve2
    memory: 14464090229
    on-boot: true
    status: running
    storage: local
    config:
      uid: uuuuuuuuuuuuuuuuu202
    tags:
      - odd
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 27490047840
    on-boot: true
    status: running
    tags:
      - odd
    config:
      agent: "1"
    inside:
      pending:
        - name: libssl3t64
          source: openssl
          from: 3.5.1-1
          to: 3.5.1-1+deb13u1
          origin: Debian-Security:13/stable-security
        - name: apparmor
          from: 4.1.0-1
          to: 4.1.0-2
          origin: Debian:13.2/stable
          requests-reboot: true
      services:
        - nginx.service
only:
  - pve1
config:
  drain: auto
  reboot: when-needed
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
      "201": leave
      "202": leave
      all: migrate
      tag:odd: restart
    patch:
      "101":
        name: guest101
        snapshot: false
      "200":
        name: guest200
        snapshot: false
      "300":
        name: guest300
        snapshot: false
    canaries:
      "200": guest200
      "201": guest201
  deactivate_proxlb: true
  upgrade: security
  clean_up: autoremove
  windows:
    - sun 05:00-05:33
    - sun 06:15-06:50
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  after_first_node: wait
  vm_memory: used
  timer: approved-plans
chance:
  kinds:
    - clock
    - service
  every: 45000ms
  calls-fail: 0.002
  snapshots-fail: true
  after:
    step:
      - long backup
      - alert
      - second run
    warning:
      - cancel
      - alert
    pause:
      - timer
      - repository moves
      - guest repository moves
    handover:
      - kill
  timer: true
  starts-over: false
  accepts-plans: true
expect:
  run: abandoned
