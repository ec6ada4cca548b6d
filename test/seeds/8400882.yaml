# Seed 8400882
# nodes: pve1 (9 packages), pve2 (7 packages, a kernel); proxroll on pve2
# guests: vm 100 on pve1, vm 200 on pve2 stopped, vm 201 on pve2, ct 202 on pve2
# quorum: {"twoNode":true}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"},"patch":{}},"new_kernel":"boot","allow_removals":["libold*"],"machines":{"backup":{"kind":"pbs","vmid":100,"name":"guest100"},"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"both","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3"},"ssh":{"user":"admin"}}},"attempts":{"refresh":3,"fetch":1,"guest":2,"upgrade":2,"reboot":2,"other":1}}
# swarm: guest deleted, guest moved, power off, qdevice, every 120 s; 0 % of the calls fail; away for 168 h after a snapshot
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 8400882
name: prod
quorum:
  two-node: true
nodes:
  pve1:
    pve: 9
    memory: 32GiB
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
    grub-on: /dev/sda2
    installed:
      libold1: 1.0-1
    removals:
      - libold1
    kernels:
      - 6.14.11-5-pve
    redundant-storage:
      - glusterfs
    resync-time: 720000ms
    held:
      - pve-manager
  pve2:
    pve: 9
    memory: 32GiB
    osds: []
    pending:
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
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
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
    redundant-storage:
      - glusterfs
    resync-time: 240000ms
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 2357258237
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
        - name: proxmox-kernel-6.17.4-1-pve-signed
          to: 6.17.4-1
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 3720000ms
          for: 360000ms
        - task: backup
          of: tank:vm/105
          after: 1620000ms
          for: 540000ms
        - task: backup
          of: tank:vm/105
          after: 3060000ms
          for: 960000ms
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 1GiB
    on-boot: true
    status: stopped
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 1GiB
    on-boot: true
    status: running
    shutdown-time: 240000ms
  "202":
    kind: lxc
    name: guest202
    on: pve2
    memory: 3497054438
    on-boot: true
    status: running
    shutdown-time: 360000ms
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
        after: 4920000ms
        for: 240000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 1860000ms
        for: 1020000ms
  192.0.2.6:
    name: media
    pending: []
    services:
      - nginx.service
      - unbound.service
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: A
        boot-time: 120000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: A
        uplink: 74:ac:b9:00:00:01
        boot-time: 300000ms
        loses-answers: 1
      74:ac:b9:00:00:03:
        type: usw
        name: net2
        model: C
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 300000ms
      74:ac:b9:00:00:04:
        type: uap
        name: net3
        model: A
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 60000ms
        is-deaf: true
    cables:
      pve1:
        - 74:ac:b9:00:00:02
      pve2:
        - 74:ac:b9:00:00:01
config:
  drain: always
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
      all: migrate
    patch: {}
  new_kernel: boot
  allow_removals:
    - libold*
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
    network:
      kind: unifi
      host: 192.0.2.1
      key:
        env: KEY
      action: both
      devices:
        74:ac:b9:00:00:01: device0
        74:ac:b9:00:00:02: device1
        74:ac:b9:00:00:03: device2
        74:ac:b9:00:00:04: device3
      ssh:
        user: admin
  attempts:
    refresh: 3
    fetch: 1
    guest: 2
    upgrade: 2
    reboot: 2
    other: 1
chance:
  kinds:
    - guest deleted
    - guest moved
    - power off
    - qdevice
  every: 120000ms
  calls-fail: 0
  absence: 604800000ms
expect:
  run: finished
