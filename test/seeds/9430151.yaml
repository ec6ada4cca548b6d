# Seed 9430151
# nodes: pve1 (3 packages, a kernel), pve2 (2 packages, a kernel), pve3 (4 packages, a kernel), pve4 (4 packages, a kernel), pve5 (2 packages, a kernel), pve6 (3 packages, a kernel); proxroll on pve4
# guests: ct 200 on pve2 local, vm 300 on pve3, vm 400 on pve4, vm 500 on pve5, ct 501 on pve5, vm 502 on pve5 local, vm 600 on pve6, vm 601 on pve6 deaf
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1,"replica_age_minutes":180},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"200":"leave","502":"leave","all":"restart","tag:odd":"leave"},"patch":{"500":{"name":"guest500","snapshot":true},"501":{"name":"guest501","snapshot":false},"502":{"name":"guest502","snapshot":true},"600":{"name":"guest600","snapshot":false}}},"on_repository_change":"continue","machines":{"backup":{"kind":"pbs","vmid":300,"name":"guest300"},"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"restart","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3","74:ac:b9:00:00:05":"device4","74:ac:b9:00:00:06":"device5"}}}}
# swarm: apt lock, clock, guest lock, hang, next boot, storage, every 480 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 9430151
name: prod
nodes:
  pve1:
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
    new-kernel: 6.8.12-18-pve
  pve3:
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
  pve4:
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
  pve5:
    pve: 8
    memory: 32GiB
    osds: []
    pending:
      - name: libc6
        to: 2.36-9+deb12u13
        origin: Debian-Security:12/oldstable-security
        bytes: 2700000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
    new-kernel: 6.8.12-18-pve
  pve6:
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
guests:
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 4001305773
    on-boot: true
    status: running
    storage: local
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 3660201848
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      product: pbs
      pending: []
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work: []
    shutdown-time: 420000ms
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 1GiB
    on-boot: true
    status: running
    shutdown-time: 420000ms
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 2308991001
    on-boot: true
    status: running
    tags:
      - odd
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
    storage: tank
    disk: 8GiB
    replicas:
      pve3:
        age: 660000ms
  "501":
    kind: lxc
    name: guest501
    on: pve5
    memory: 3525386660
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
      services:
        - nginx.service
      hangs-once-upgraded: true
      loses-services:
        - nginx.service
    shutdown-time: 240000ms
    storage: tank
    disk: 8GiB
    replicas:
      pve1:
        age: 3240000ms
  "502":
    kind: qemu
    name: guest502
    on: pve5
    memory: 1GiB
    on-boot: true
    status: running
    storage: local
    config:
      agent: "1"
    inside:
      pending:
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
        - unbound.service
  "600":
    kind: qemu
    name: guest600
    on: pve6
    memory: 1GiB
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
        - unbound.service
  "601":
    kind: qemu
    name: guest601
    on: pve6
    memory: 1474043750
    on-boot: true
    status: running
    shutdown-time: never
    storage: tank
    disk: 8GiB
    replicas:
      pve3:
        age: 3180000ms
storages:
  tank:
    type: zfspool
    content: images,rootdir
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
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 3060000ms
        for: 1080000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 540000ms
        for: 360000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 5280000ms
        for: 60000ms
  192.0.2.6:
    name: media
    pending:
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - nginx.service
    failing:
      - nginx
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: ugw
        name: net0
        model: B
        newer: 7.2.120.16300
        boot-time: 240000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: B
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 60000ms
      74:ac:b9:00:00:03:
        type: usw
        name: net2
        model: B
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 60000ms
        ignores-orders: 3
      74:ac:b9:00:00:04:
        type: uap
        name: net3
        model: C
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 300000ms
      74:ac:b9:00:00:05:
        type: usw
        name: net4
        model: C
        uplink: 74:ac:b9:00:00:02
        boot-time: 120000ms
      74:ac:b9:00:00:06:
        type: uap
        name: net5
        model: C
        uplink: 74:ac:b9:00:00:03
        newer: 7.2.120.16300
        boot-time: 180000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:03
      pve2:
        - 74:ac:b9:00:00:05
      pve3:
        - 74:ac:b9:00:00:01
      pve4:
        - 74:ac:b9:00:00:03
      pve5:
        - 74:ac:b9:00:00:03
      pve6:
        - 74:ac:b9:00:00:01
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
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
      "200": leave
      "502": leave
      all: restart
      tag:odd: leave
    patch:
      "500":
        name: guest500
        snapshot: true
      "501":
        name: guest501
        snapshot: false
      "502":
        name: guest502
        snapshot: true
      "600":
        name: guest600
        snapshot: false
  on_repository_change: continue
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 300
      name: guest300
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
      action: restart
      devices:
        74:ac:b9:00:00:01: device0
        74:ac:b9:00:00:02: device1
        74:ac:b9:00:00:03: device2
        74:ac:b9:00:00:04: device3
        74:ac:b9:00:00:05: device4
        74:ac:b9:00:00:06: device5
chance:
  kinds:
    - apt lock
    - clock
    - guest lock
    - hang
    - next boot
    - storage
  every: 480000ms
  calls-fail: 0
expect:
  run: finished
