# Seed 9001149
# nodes: pve1 (5 packages, OSDs 0 1), pve2 (5 packages, OSDs 2 3), pve3 (5 packages, OSDs 4 5), pve4 (5 packages, OSDs 6 7); proxroll on pve4; Ceph: {"monitors":["pve2","pve3","pve4"],"outOsds":[4]}
# guests: vm 100 on pve1, vm 101 on pve1, vm 200 on pve2, vm 400 on pve4, ct 401 on pve4 HA, ct 402 on pve4
# quorum: {"qdevice":{}}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":4,"guests_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","200":"shutdown","400":"shutdown","401":"shutdown","402":"shutdown","all":"migrate"},"patch":{"100":{"name":"guest100","snapshot":false},"402":{"name":"guest402","snapshot":true}}},"on_repository_change":"continue","repair_dpkg":"always","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":0},"media":{"kind":"linux","host":"192.0.2.6"},"backup":{"kind":"pbs","vmid":401,"name":"guest401","snapshot":true}}}
# started by the timer, without an approval
# swarm: guest deleted, guest moved, link, old kernel, person, service, slow boot, every 1800 s; 0 % of the calls fail; away for 8 h after a snapshot; after a step: client work, alert, guest repository moves, manual maintenance; after a warning: pause; after a pause: repository moves, guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 9001149
name: prod
quorum:
  qdevice: {}
ceph:
  monitors:
    - pve2
    - pve3
    - pve4
  out-osds:
    - 4
nodes:
  pve1:
    pve: 9
    memory: 128GiB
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
  pve2:
    pve: 9
    memory: 128GiB
    osds:
      - 2
      - 3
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
    reboot-required:
      - libc6
  pve3:
    pve: 9
    memory: 128GiB
    osds:
      - 4
      - 5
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
    reboot-required:
      - libc6
  pve4:
    pve: 9
    memory: 128GiB
    osds:
      - 6
      - 7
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
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 14308783685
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
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 7053094122
    on-boot: true
    status: running
    storage: nas
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 19238032064
    on-boot: true
    status: running
    storage: filer
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 4195011104
    on-boot: true
    status: running
    storage: nas
    config:
      agent: "1"
    inside:
      answers-after: 60000ms
  "401":
    kind: lxc
    name: guest401
    on: pve4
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
        usb: type=read-only,message=disk is away
      work: []
      failing:
        - proxmox-backup-server
    ha: {}
    storage: nas
  "402":
    kind: lxc
    name: guest402
    on: pve4
    memory: 3894340935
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
      loses-services:
        - nginx.service
storages:
  nas:
    type: nfs
    served-by: 402
  filer:
    type: nfs
    server: 192.0.2.5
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
    hangs-once-upgraded: true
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
trigger: timer
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: false
  limits:
    moves_at_once: 4
    guests_at_once: 2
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
      "200": shutdown
      "400": shutdown
      "401": shutdown
      "402": shutdown
      all: migrate
    patch:
      "100":
        name: guest100
        snapshot: false
      "402":
        name: guest402
        snapshot: true
  on_repository_change: continue
  repair_dpkg: always
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 0
    media:
      kind: linux
      host: 192.0.2.6
    backup:
      kind: pbs
      vmid: 401
      name: guest401
      snapshot: true
chance:
  kinds:
    - guest deleted
    - guest moved
    - link
    - old kernel
    - person
    - service
    - slow boot
  every: 1800000ms
  calls-fail: 0
  absence: 28800000ms
  after:
    step:
      - client work
      - alert
      - guest repository moves
      - manual maintenance
    warning:
      - pause
    pause:
      - repository moves
      - guest repository moves
  timer: true
  starts-over: false
expect:
  run: finished
