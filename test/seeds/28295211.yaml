# Seed 28295211
# nodes: pve1 (15 packages, a kernel, OSDs 0 1), pve2 (12 packages, OSDs 2 3), pve3 (14 packages, a kernel, OSDs 4 5); proxroll on pve3; Ceph: {"monitors":["pve1","pve2","pve3"],"mds":["pve3","pve1"],"outdated":["pve1","osd.4"],"checks":{"POOL_NO_REDUNDANCY":{"severity":"HEALTH_WARN"}}}
# guests: ct 100 on pve1, ct 200 on pve2, vm 201 on pve2, vm 300 on pve3 HA
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3,"moves_per_target":4,"memory_reserve_percent":20,"failed_nodes":1,"extra_moves":1,"guests_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate-or-shutdown","tag:odd":"block"},"patch":{"200":{"name":"guest200"},"300":{"name":"guest300"}}},"kernel_errors":"warn","deactivate_proxlb":true,"upgrade":"security","attempts":{"refresh":1,"fetch":1,"guest":2,"upgrade":1,"reboot":2,"other":2},"harmless_ceph_checks":["POOL_NO_REDUNDANCY"],"timer":"approved-plans"}
# swarm: guest appears, guest deleted, power off, service, slow boot, every 120 s; 0.2 % of the calls fail; away for 8 h after a snapshot; snapshots fail; restarts do damage; after a step: pause, alert, alertmanager down, second run, lists refreshed, guest repository moves, manual reboot; after a warning: pause; after a pause: repository moves; after a handover: cancel
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 28295211
name: prod
ceph:
  monitors:
    - pve1
    - pve2
    - pve3
  mds:
    - pve3
    - pve1
  outdated:
    - pve1
    - osd.4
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
    new-kernel: 6.17.4-2-pve
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    reboot-required:
      - libc6
    corosync-links: 2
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
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    corosync-links: 2
  pve3:
    pve: 9
    memory: 32GiB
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
    proxlb: true
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    corosync-links: 2
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 7594701786
    on-boot: true
    status: running
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      address: 10.97.0.54
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
      services:
        - unbound.service
      update-command:
        breaks:
          - cron.service
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 9951318474
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
      usb0: host=1-2
    inside:
      address: 10.97.0.53
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
      services:
        - unbound.service
      update-command: {}
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 3
    moves_per_target: 4
    memory_reserve_percent: 20
    failed_nodes: 1
    extra_moves: 1
    guests_at_once: 2
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      all: migrate-or-shutdown
      tag:odd: block
    patch:
      "200":
        snapshot: false
        name: guest200
      "300":
        snapshot: false
        name: guest300
  kernel_errors: warn
  deactivate_proxlb: true
  upgrade: security
  attempts:
    refresh: 1
    fetch: 1
    guest: 2
    upgrade: 1
    reboot: 2
    other: 2
  harmless_ceph_checks:
    - POOL_NO_REDUNDANCY
  timer: approved-plans
chance:
  kinds:
    - guest appears
    - guest deleted
    - power off
    - service
    - slow boot
  every: 120000ms
  calls-fail: 0.002
  snapshots-fail: true
  rolls-back: package
  restarts-damage: true
  absence: 28800000ms
  after:
    step:
      - pause
      - alert
      - alertmanager down
      - second run
      - lists refreshed
      - guest repository moves
      - manual reboot
    warning:
      - pause
    pause:
      - repository moves
    handover:
      - cancel
  timer: true
  starts-over: true
  accepts-plans: true
expect:
  run: finished
