# Seed 77200233
# nodes: pve1 (5 packages, OSDs 0 1), pve2 (12 packages, OSDs 2 3), pve3 (9 packages, a kernel, OSDs 4 5), pve4 (12 packages, a kernel, OSDs 6 7), pve5 (12 packages, a kernel, OSDs 8 9); proxroll on pve2; Ceph: {"managers":["pve3","pve2"],"crushNames":{"pve2":"oldname"}}
# guests: vm 100 on pve1 stopped, ct 200 on pve2 local, vm 400 on pve4 HA, vm 401 on pve4, vm 402 on pve4 HA, vm 500 on pve5 HA, vm 501 on pve5
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"200":"migrate-with-disks","401":"shutdown","501":"shutdown","all":"restart","tag:odd":"block"},"patch":{"tag:patch":true,"tag:frozen":"never"}},"allow_removals":["libold*"],"machines":{"backup":{"kind":"pbs","vmid":200,"name":"guest200"}},"attempts":{"refresh":4,"fetch":1,"guest":3,"upgrade":3,"reboot":1,"other":1},"windows":["sat 22:00-04:43","sun 05:15-06:14","daily 07:00-02:00"],"time_zone":"UTC"}
# started by an operator with the plan that was shown
# swarm: apt lock, backup, boots without a link, guest lock, power off, every 45 s; 0 % of the calls fail; restarts do damage; after a step: ceph rebalances, client work, repository moves; after a warning: alert; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 77200233
name: prod
ceph:
  managers:
    - pve3
    - pve2
  crush-names:
    pve2: oldname
nodes:
  pve1:
    pve: 9
    memory: 32GiB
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
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
  pve2:
    pve: 9
    memory: 32GiB
    osds:
      - 2
      - 3
    pending:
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
  pve3:
    pve: 9
    memory: 32GiB
    osds:
      - 4
      - 5
    pending:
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
    kernels:
      - 6.14.11-5-pve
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
      - name: pve-container
        to: 6.0.18
        bytes: 170000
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
    new-kernel: 6.17.4-2-pve
  pve5:
    pve: 9
    memory: 32GiB
    osds:
      - 8
      - 9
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
    installed:
      libold1: 1.0-1
    removals:
      - libold1
    reboot-required:
      - libc6
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 6037272709
    on-boot: true
    status: stopped
    tags:
      - odd
    config:
      agent: "1"
    inside:
      answers-after: 300000ms
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 10198263565
    on-boot: true
    status: running
    storage: local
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
          for: 1200000ms
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 1714872607
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      answers-after: 1800000ms
    shutdown-time: 360000ms
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 1574781278
    on-boot: true
    status: running
    storage: nas
    shutdown-time: 420000ms
  "402":
    kind: qemu
    name: guest402
    on: pve4
    memory: 3213813320
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
    tags:
      - patch
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
    shutdown-time: 360000ms
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 4718551486
    on-boot: true
    status: running
    tags:
      - odd
storages:
  nightly:
    type: pbs
    server: 10.98.0.200
  nas:
    type: nfs
    served-by: 501
approved: shown
config:
  drain: always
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
      "200": migrate-with-disks
      "401": shutdown
      "501": shutdown
      all: restart
      tag:odd: block
    patch:
      tag:patch: true
      tag:frozen: never
  allow_removals:
    - libold*
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 200
      name: guest200
  attempts:
    refresh: 4
    fetch: 1
    guest: 3
    upgrade: 3
    reboot: 1
    other: 1
  windows:
    - sat 22:00-04:43
    - sun 05:15-06:14
    - daily 07:00-02:00
  time_zone: UTC
chance:
  kinds:
    - apt lock
    - backup
    - boots without a link
    - guest lock
    - power off
  every: 45000ms
  calls-fail: 0
  rolls-back: kernel
  restarts-damage: true
  after:
    step:
      - ceph rebalances
      - client work
      - repository moves
    warning:
      - alert
    pause:
      - repository moves
  timer: true
  starts-over: false
expect:
  run: finished
