# Seed 7200631
# nodes: pve1 (nothing pending); proxroll on pve1
# guests: vm 100 on pve1 local deaf, ct 101 on pve1, ct 102 on pve1 local
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","102":"shutdown","all":"shutdown"},"patch":{}},"new_kernel":"try","reboot_by":"quick","machines":{"backup":{"kind":"pbs","vmid":100,"name":"guest100"},"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"both","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3"}}}}
# swarm: boots without guests, boots without storage, disk full, guest deleted, hold, power cycle, every 45 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 7200631
name: prod
nodes:
  pve1:
    pve: 8
    memory: 64GiB
    osds: []
    pending: []
    esps:
      - 5C1A-93F0
    loader: grub
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface nic0 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports nic0
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 2430117824
    on-boot: true
    status: running
    storage: local
    shutdown-time: never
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
      work:
        - task: backup
          of: tank:vm/105
          after: 3660000ms
          for: 180000ms
        - task: backup
          of: tank:vm/105
          after: 360000ms
          for: 1140000ms
        - task: backup
          of: tank:vm/105
          after: 3960000ms
          for: 180000ms
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 2585302503
    on-boot: true
    status: running
    storage: nas
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 6790352666
    on-boot: true
    status: running
    storage: local
storages:
  nas:
    type: nfs
    served-by: 100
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
        after: 2160000ms
        for: 420000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 1740000ms
        for: 480000ms
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
    services:
      - nginx.service
      - unbound.service
    failing:
      - nginx
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: C
        newer: 7.2.120.16300
        boot-time: 60000ms
        loses-answers: 1
        never-returns: true
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: C
        uplink: 74:ac:b9:00:00:01
        boot-time: 120000ms
      74:ac:b9:00:00:03:
        type: usw
        name: net2
        model: C
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 60000ms
      74:ac:b9:00:00:04:
        type: uap
        name: net3
        model: B
        uplink: 74:ac:b9:00:00:03
        newer: 7.2.120.16300
        boot-time: 240000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:02
config:
  drain: auto
  reboot: when-needed
  return_guests: false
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
      "100": shutdown
      "101": shutdown
      "102": shutdown
      all: shutdown
    patch: {}
  new_kernel: try
  reboot_by: quick
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 100
      name: guest100
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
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
chance:
  kinds:
    - boots without guests
    - boots without storage
    - disk full
    - guest deleted
    - hold
    - power cycle
  every: 45000ms
  calls-fail: 0
expect:
  run: finished
