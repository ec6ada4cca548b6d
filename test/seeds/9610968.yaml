# Seed 9610968
# nodes: pve1 (10 packages, a kernel), pve2 (5 packages, a kernel), pve3 (nothing pending), pve4 (nothing pending); proxroll on pve4
# guests: vm 100 on pve1 stopped, vm 101 on pve1, vm 102 on pve1, ct 200 on pve2, vm 201 on pve2
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1,"moves_per_target":3,"memory_reserve_percent":0,"failed_nodes":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"shutdown"},"patch":{}},"on_repository_change":"continue","repair_dpkg":"never","machines":{"backup":{"kind":"pbs","vmid":100,"name":"guest100"},"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"}},"attempts":{"refresh":2,"fetch":4,"guest":3,"upgrade":1,"reboot":3,"other":4}}
# swarm: guest moved, lists locked, every 45 s; 0.2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 9610968
name: prod
nodes:
  pve1:
    pve: 9
    memory: 128GiB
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
    new-kernel: 6.17.4-2-pve
  pve2:
    pve: 9
    memory: 128GiB
    osds: []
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
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
  pve3:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
  pve4:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 15106923068
    on-boot: true
    status: stopped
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
        usb: type=read-only,message=disk is away
      work:
        - task: backup
          of: tank:vm/105
          after: 2880000ms
          for: 300000ms
        - task: backup
          of: tank:vm/105
          after: 3420000ms
          for: 720000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 14676802528
    on-boot: true
    status: running
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 6948189429
    on-boot: true
    status: running
    shutdown-time: 480000ms
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 15089963818
    on-boot: true
    status: running
    shutdown-time: 300000ms
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 17062337013
    on-boot: true
    status: running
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
    settings:
      - nfs
    changes-settings:
      - samba
    work: []
    failing:
      - openmediavault
  192.0.2.6:
    name: media
    pending: []
    services:
      - nginx.service
      - unbound.service
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
    moves_per_target: 3
    memory_reserve_percent: 0
    failed_nodes: 1
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      all: shutdown
    patch: {}
  on_repository_change: continue
  repair_dpkg: never
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 100
      name: guest100
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 0
    media:
      kind: linux
      host: 192.0.2.6
  attempts:
    refresh: 2
    fetch: 4
    guest: 3
    upgrade: 1
    reboot: 3
    other: 4
chance:
  kinds:
    - guest moved
    - lists locked
  every: 45000ms
  calls-fail: 0.002
expect:
  run: finished
