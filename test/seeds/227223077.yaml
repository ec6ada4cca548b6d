# Seed 227223077
# nodes: pve1 (11 packages, OSDs 0 1), pve2 (5 packages, OSDs 2 3), pve3 (11 packages, a kernel, OSDs 4 5), pve4 (15 packages, OSDs 6 7); proxroll on pve3; Ceph: {"mds":["pve1","pve2"],"outOsds":[3],"checks":{"POOL_NO_REDUNDANCY":{"severity":"HEALTH_WARN"}}}
# guests: ct 100 on pve1, ct 200 on pve2, vm 201 on pve2, ct 202 on pve2, vm 300 on pve3, vm 301 on pve3, ct 400 on pve4, ct 401 on pve4, vm 402 on pve4
# quorum: {"qdevice":{}}
# config: {"drain":"auto","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","201":"shutdown","202":"shutdown","301":"shutdown","400":"shutdown","all":"migrate"},"patch":{"100":{"name":"guest100","snapshot":"keep"},"201":{"name":"guest201","snapshot":true},"202":{"name":"guest202","snapshot":"keep"},"400":{"name":"guest400","snapshot":true}}},"machines":{"pi":{"kind":"linux","host":"10.99.0.250"}},"harmless_ceph_checks":["POOL_NO_REDUNDANCY"]}
# swarm: clock, flapping, guest refuses, login, every 120 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 227223077
name: prod
quorum:
  qdevice: {}
ceph:
  mds:
    - pve1
    - pve2
  out-osds:
    - 3
  checks:
    POOL_NO_REDUNDANCY:
      severity: HEALTH_WARN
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
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
      - name: pve-container
        to: 6.0.18
        bytes: 170000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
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
    corosync-links: 2
  pve2:
    pve: 9
    memory: 32GiB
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
    corosync-links: 2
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
    new-kernel: 6.17.4-2-pve
    corosync-links: 2
  pve4:
    pve: 9
    memory: 32GiB
    osds:
      - 6
      - 7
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
    corosync-links: 2
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 7394357781
    on-boot: true
    status: running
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
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 1998053159
    on-boot: true
    status: running
    shutdown-time: 360000ms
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
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
      loses-services:
        - nginx.service
    storage: nas
  "202":
    kind: lxc
    name: guest202
    on: pve2
    memory: 1468978113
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
        - unbound.service
    storage: nas
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1567942825
    on-boot: true
    status: running
    shutdown-time: 420000ms
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 1856703877
    on-boot: true
    status: running
    storage: nas
  "400":
    kind: lxc
    name: guest400
    on: pve4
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
      loses-services:
        - nginx.service
    storage: nas
    shutdown-time: 240000ms
  "401":
    kind: lxc
    name: guest401
    on: pve4
    memory: 2534255966
    on-boot: true
    status: running
  "402":
    kind: qemu
    name: guest402
    on: pve4
    memory: 3773653195
    on-boot: true
    status: running
storages:
  nas:
    type: nfs
    served-by: 100
machines:
  10.99.0.250:
    name: pi
    pending:
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - nginx.service
      - unbound.service
    failing:
      - nginx
config:
  drain: auto
  reboot: when-needed
  return_guests: false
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
      "100": shutdown
      "201": shutdown
      "202": shutdown
      "301": shutdown
      "400": shutdown
      all: migrate
    patch:
      "100":
        name: guest100
        snapshot: keep
      "201":
        name: guest201
        snapshot: true
      "202":
        name: guest202
        snapshot: keep
      "400":
        name: guest400
        snapshot: true
  machines:
    pi:
      kind: linux
      host: 10.99.0.250
  harmless_ceph_checks:
    - POOL_NO_REDUNDANCY
chance:
  kinds:
    - clock
    - flapping
    - guest refuses
    - login
  every: 120000ms
  calls-fail: 0
expect:
  run: finished
