# Seed 57057835
# nodes: pve1 (7 packages), pve2 (8 packages), pve3 (6 packages, a kernel); proxroll on pve1
# guests: vm 200 on pve2, vm 201 on pve2, vm 202 on pve2, vm 300 on pve3 stopped, vm 301 on pve3 stopped local
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2,"moves_per_target":3,"memory_reserve_percent":0,"failed_nodes":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"200":"shutdown","202":"shutdown","301":"shutdown","all":"migrate"},"patch":{}},"new_kernel":"boot","clean_up":"autoclean","machines":{"backup":{"kind":"pbs","vmid":200,"name":"guest200"},"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"}},"timer":"approved-plans"}
# started by the timer, with an approval
# swarm: apt lock, disk full, flapping, person, power off, service, every 120 s; 0.2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 57057835
name: prod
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
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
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
    grub-on: /dev/sda2
    unused:
      - libunused1
    redundant-storage:
      - multipath
    resync-time: 720000ms
  pve2:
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
    grub-on: /dev/sda2
    unused:
      - libunused1
    redundant-storage:
      - multipath
    resync-time: 240000ms
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    unused:
      - libunused1
    redundant-storage:
      - multipath
    resync-time: 60000ms
guests:
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 1852770776
    on-boot: true
    status: running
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
          after: 3120000ms
          for: 420000ms
        - task: backup
          of: tank:vm/105
          after: 1080000ms
          for: 960000ms
    shutdown-time: 420000ms
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 6401881351
    on-boot: true
    status: running
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 4527947848
    on-boot: true
    status: running
    storage: nas
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 8974431445
    on-boot: true
    status: stopped
    shutdown-time: 240000ms
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 1154319056
    on-boot: true
    status: stopped
    storage: local
storages:
  nas:
    type: nfs
    served-by: 200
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
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 3120000ms
        for: 1200000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 2280000ms
        for: 360000ms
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
      - unbound.service
trigger: timer
approved: stored
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 2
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
      "200": shutdown
      "202": shutdown
      "301": shutdown
      all: migrate
    patch: {}
  new_kernel: boot
  clean_up: autoclean
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 200
      name: guest200
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
  timer: approved-plans
chance:
  kinds:
    - apt lock
    - disk full
    - flapping
    - person
    - power off
    - service
  every: 120000ms
  calls-fail: 0.002
expect:
  run: finished
