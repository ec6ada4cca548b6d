# Seed 9601206
# nodes: pve1 (8 packages), pve2 (nothing pending); proxroll on pve1
# guests: vm 100 on pve1, vm 101 on pve1 local, vm 102 on pve1
# quorum: {"twoNode":true}
# config: {"drain":"auto","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"101":"shutdown","all":"migrate"},"patch":{}},"kernel_errors":"warn","on_repository_change":"continue","clean_up":"autoremove","machines":{"backup":{"kind":"pbs","vmid":100,"name":"guest100"},"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"}}}
# swarm: guest moved, guest refuses, hang, kill, lists locked, login, person, power off, every 45 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 9601206
name: prod
quorum:
  two-node: true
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    unused:
      - libunused1
    held:
      - openssh-server
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1GiB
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
      work: []
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1966121505
    on-boot: true
    status: running
    storage: local
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 6688107221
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
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work: []
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - nginx.service
    loses-services:
      - nginx.service
config:
  drain: auto
  reboot: when-needed
  return_guests: false
  limits:
    moves_at_once: 3
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "101": shutdown
      all: migrate
    patch: {}
  kernel_errors: warn
  on_repository_change: continue
  clean_up: autoremove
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
chance:
  kinds:
    - guest moved
    - guest refuses
    - hang
    - kill
    - lists locked
    - login
    - person
    - power off
  every: 45000ms
  calls-fail: 0
expect:
  run: finished
