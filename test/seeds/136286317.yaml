# Seed 136286317
# nodes: pve1 (4 packages, a kernel), pve2 (2 packages), pve3 (2 packages, a kernel), pve4 (3 packages, a kernel), pve5 (1 packages); proxroll on pve5
# guests: vm 100 on pve1, vm 101 on pve1, vm 200 on pve2, ct 300 on pve3 local, ct 400 on pve4, ct 401 on pve4, ct 500 on pve5, ct 501 on pve5
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","200":"shutdown","300":"shutdown","400":"shutdown","401":"shutdown","500":"shutdown","501":"shutdown","all":"restart","tag:odd":"migrate-with-disks"},"patch":{"300":{"name":"guest300","snapshot":false},"500":{"name":"guest500","snapshot":false},"501":{"name":"guest501","snapshot":false}}},"reboot_by":"soft","deactivate_proxlb":true,"upgrade":"security","upgrade_also":["pve-*","proxmox-*"],"machines":{"backup":{"kind":"pbs","vmid":100,"name":"guest100"},"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"both","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3","74:ac:b9:00:00:05":"device4","74:ac:b9:00:00:06":"device5"},"ssh":{"user":"admin"}}},"hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"],"timer":"approved-plans"}
# started by the timer, with an approval
# swarm: apt lock, clock, guest lock, next boot, qdevice, every 120 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve5
seed: 136286317
name: prod
max-workers: 1
nodes:
  pve1:
    pve: 8
    memory: 32GiB
    osds: []
    pending:
      - name: libc6
        to: 2.36-9+deb12u13
        origin: Debian-Security:12/oldstable-security
        bytes: 2700000
      - name: libpve-common-perl
        to: 8.3.8
        bytes: 180000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    second-address: 10.99.1.1
  pve2:
    pve: 8
    memory: 32GiB
    osds: []
    pending:
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
    second-address: 10.99.1.2
  pve3:
    pve: 8
    memory: 32GiB
    osds: []
    pending:
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    second-address: 10.99.1.3
  pve4:
    pve: 8
    memory: 32GiB
    osds: []
    pending:
      - name: libpve-common-perl
        to: 8.3.8
        bytes: 180000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    second-address: 10.99.1.4
  pve5:
    pve: 8
    memory: 32GiB
    osds: []
    pending:
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: lost
    proxlb: true
    second-address: 10.99.1.5
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1973402742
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
          after: 720000ms
          for: 300000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 3497805133
    on-boot: true
    status: running
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 5765718426
    on-boot: true
    status: running
    tags:
      - odd
    storage: nas
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    storage: local
    tags:
      - odd
    config:
      agent: "1"
    inside:
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
        - unbound.service
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 5550634896
    on-boot: true
    status: running
    storage: nas
  "401":
    kind: lxc
    name: guest401
    on: pve4
    memory: 1GiB
    on-boot: true
    status: running
    storage: nas
  "500":
    kind: lxc
    name: guest500
    on: pve5
    memory: 4791264205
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
    storage: nas
  "501":
    kind: lxc
    name: guest501
    on: pve5
    memory: 4602918448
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
    storage: nas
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
    work: []
  192.0.2.6:
    name: media
    pending:
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
    services:
      - nginx.service
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: ugw
        name: net0
        model: C
        newer: 7.2.120.16300
        boot-time: 120000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: A
        uplink: 74:ac:b9:00:00:01
        boot-time: 180000ms
        ignores-orders: 3
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: B
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 120000ms
        ignores-orders: 3
        is-deaf: true
      74:ac:b9:00:00:04:
        type: uap
        name: net3
        model: B
        uplink: 74:ac:b9:00:00:03
        boot-time: 240000ms
      74:ac:b9:00:00:05:
        type: uap
        name: net4
        model: B
        uplink: 74:ac:b9:00:00:04
        boot-time: 300000ms
      74:ac:b9:00:00:06:
        type: usw
        name: net5
        model: C
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 120000ms
        without-ssh: true
    cables:
      pve1:
        - 74:ac:b9:00:00:01
        - 74:ac:b9:00:00:02
      pve2:
        - 74:ac:b9:00:00:02
        - "-"
      pve3:
        - 74:ac:b9:00:00:06
        - "-"
      pve4:
        - 74:ac:b9:00:00:02
        - 74:ac:b9:00:00:01
      pve5:
        - 74:ac:b9:00:00:01
        - "-"
trigger: timer
approved: stored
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
      "100": shutdown
      "200": shutdown
      "300": shutdown
      "400": shutdown
      "401": shutdown
      "500": shutdown
      "501": shutdown
      all: restart
      tag:odd: migrate-with-disks
    patch:
      "300":
        name: guest300
        snapshot: false
      "500":
        name: guest500
        snapshot: false
      "501":
        name: guest501
        snapshot: false
  reboot_by: soft
  deactivate_proxlb: true
  upgrade: security
  upgrade_also:
    - pve-*
    - proxmox-*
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
        74:ac:b9:00:00:05: device4
        74:ac:b9:00:00:06: device5
      ssh:
        user: admin
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
  timer: approved-plans
chance:
  kinds:
    - apt lock
    - clock
    - guest lock
    - next boot
    - qdevice
  every: 120000ms
  calls-fail: 0
expect:
  run: finished
