# Seed 912700219
# nodes: pve1 (6 packages, a kernel); proxroll on pve1
# guests: ct 100 on pve1, vm 101 on pve1 local, ct 102 on pve1 local
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","all":"shutdown","type:ct":"shutdown","pool:lab":"shutdown","tag:red":"shutdown","guest102":"shutdown"},"patch":{}},"new_kernel":"boot","allow_removals":["libold*"],"on_repository_change":"continue","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"reboot":"always","kind":"linux","host":"192.0.2.6"},"backup":{"kind":"pbs","vmid":102,"name":"guest102"}},"timer":"approved-plans","hooks":{"nodes":{"for":"nodes","before":"/usr/local/sbin/before-nodes","after":"/usr/local/sbin/after-nodes","only":["pve1"]},"guests":{"for":"guests","before":"/usr/local/sbin/before-guests","after":"/usr/local/sbin/after-guests","only":["tag:odd","tag:patch"]},"machines":{"for":"machines","before":"/usr/local/sbin/before-machines","after":"/usr/local/sbin/after-machines"}}}
# swarm: hang, lists locked, login, power off, qdevice, service, every 120 s; 0 % of the calls fail; after a step: guest repository moves; after a warning: alert; after a pause: version rejected; after a handover: cancel
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 912700219
name: prod
kernel-noise: true
routes:
  - through: 101
    to: 198.51.100.5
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
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed-after-boot:
      - libc6
    files:
      /usr/local/sbin/before-nodes: |
        #!/bin/sh
        sleep 780
      /usr/local/sbin/after-nodes: |
        #!/bin/sh
        test -e /root/after-nodes || { touch /root/after-nodes; exit 75; }
      /usr/local/sbin/before-guests: |
        #!/bin/sh
        true
      /usr/local/sbin/after-guests: |
        #!/bin/sh
        test -e /root/after-guests || { touch /root/after-guests; exit 1; }
      /usr/local/sbin/before-machines: |
        #!/bin/sh
        test -e /root/before-machines || { touch /root/before-machines; exit 75; }
      /usr/local/sbin/after-machines: |
        #!/bin/sh
        sleep 20
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 2406414760
    on-boot: true
    status: running
    storage: remote
    shutdown-time: 420000ms
    tags: []
    pool: prod
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    storage: local
    tags: []
    pool: prod
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    storage: local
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
        usb: type=read-only,message=disk is away
      work: []
    shutdown-time: 480000ms
    tags:
      - blue
    pool: prod
storages:
  nightly:
    type: pbs
    server: 10.98.0.102
  remote:
    type: nfs
    server: 198.51.100.5
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending: []
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 3360000ms
        for: 120000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 2340000ms
        for: 780000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 3720000ms
        for: 960000ms
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
    services:
      - nginx.service
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 2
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
      "101": shutdown
      all: shutdown
      type:ct: shutdown
      pool:lab: shutdown
      tag:red: shutdown
      guest102: shutdown
    patch: {}
  new_kernel: boot
  allow_removals:
    - libold*
  on_repository_change: continue
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      reboot: always
      kind: linux
      host: 192.0.2.6
    backup:
      snapshot: false
      kind: pbs
      vmid: 102
      name: guest102
  timer: approved-plans
  hooks:
    nodes:
      for: nodes
      before: /usr/local/sbin/before-nodes
      after: /usr/local/sbin/after-nodes
      only:
        - pve1
    guests:
      for: guests
      before: /usr/local/sbin/before-guests
      after: /usr/local/sbin/after-guests
      only:
        - tag:odd
        - tag:patch
    machines:
      for: machines
      before: /usr/local/sbin/before-machines
      after: /usr/local/sbin/after-machines
chance:
  kinds:
    - hang
    - lists locked
    - login
    - power off
    - qdevice
    - service
  every: 120000ms
  calls-fail: 0
  rolls-back: kernel
  takes-rollbacks: true
  after:
    step:
      - guest repository moves
    warning:
      - alert
    pause:
      - version rejected
    handover:
      - cancel
  timer: true
  starts-over: false
expect:
  run: finished
