# Seed 9502921
# nodes: pve1 (6 packages, a kernel, OSDs 0 1), pve2 (7 packages, a kernel, OSDs 2 3), pve3 (8 packages, a kernel, OSDs 4 5); proxroll on pve3
# guests: vm 100 on pve1 HA, vm 101 on pve1 HA, vm 102 on pve1, vm 200 on pve2 deaf, vm 300 on pve3 local, ct 301 on pve3, vm 302 on pve3
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3,"replica_age_minutes":180},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"300":"shutdown","all":"migrate"},"patch":{}},"allow_removals":["libold*"],"repair_dpkg":"always","machines":{"backup":{"kind":"pbs","vmid":102,"name":"guest102"},"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"}},"harmless_ceph_checks":["POOL_NO_REDUNDANCY"]}
# swarm: apt lock, backup, flapping, guest moved, kill, login, repository moves, every 45 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 9502921
name: prod
ceph:
  checks:
    POOL_NO_REDUNDANCY:
      severity: HEALTH_WARN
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
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    new-kernel: 6.17.4-2-pve
    installed:
      libold1: 1.0-1
    removals:
      - libold1
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
  pve2:
    pve: 9
    memory: 64GiB
    osds:
      - 2
      - 3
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
    new-kernel: 6.17.4-2-pve
    reboot-required:
      - libc6
    held:
      - qemu-server
  pve3:
    pve: 9
    memory: 64GiB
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
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
    shutdown-time: 240000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 2011089921
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: proxmox-kernel-6.17.4-1-pve-signed
          to: 6.17.4-1
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work: []
    shutdown-time: 480000ms
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 15840564869
    on-boot: true
    status: running
    shutdown-time: never
    storage: tank
    disk: 8GiB
    replicas:
      pve3:
        age: 1920000ms
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 5909584396
    on-boot: true
    status: running
    storage: local
    shutdown-time: 420000ms
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 5887249704
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve2:
        age: 4620000ms
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 7130749514
    on-boot: true
    status: running
storages:
  tank:
    type: zfspool
    content: images,rootdir
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending: []
    services:
      - smbd.service
    settings:
      - nfs
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 2280000ms
        for: 900000ms
  192.0.2.6:
    name: media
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
config:
  drain: auto
  reboot: when-needed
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
  guests:
    policy:
      "300": shutdown
      all: migrate
    patch: {}
  allow_removals:
    - libold*
  repair_dpkg: always
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 102
      name: guest102
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 0
    media:
      kind: linux
      host: 192.0.2.6
  harmless_ceph_checks:
    - POOL_NO_REDUNDANCY
chance:
  kinds:
    - apt lock
    - backup
    - flapping
    - guest moved
    - kill
    - login
    - repository moves
  every: 45000ms
  calls-fail: 0
expect:
  run: finished
