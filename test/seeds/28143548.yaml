# Seed 28143548
# nodes: pve1 (nothing pending, OSDs 0 1), pve2 (4 packages, OSDs 2 3), pve3 (3 packages, a kernel, OSDs 4 5); proxroll on pve3; Ceph: {"monitors":["pve1","pve2","pve3"],"crushNames":{"pve2":"oldname"}}
# guests: ct 100 on pve1, ct 200 on pve2, ct 300 on pve3, vm 301 on pve3, ct 302 on pve3
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"always","return_guests":true,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","200":"shutdown","302":"shutdown","all":"migrate"},"patch":{}},"on_repository_change":"continue","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"},"backup":{"kind":"pbs","vmid":300,"name":"guest300"}},"windows":["sun 05:00-05:33","sun 06:15-06:48","daily 08:00-03:00"],"time_zone":"Europe/Berlin","timer":"approved-plans"}
# swarm: archives locked, next boot, old kernel, slow boot, every 1800 s; 0 % of the calls fail; restarts do damage; after a step: pause, client work, alert, alertmanager down; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 28143548
name: prod
ceph:
  monitors:
    - pve1
    - pve2
    - pve3
  crush-names:
    pve2: oldname
max-workers: 3
nodes:
  pve1:
    pve: 8
    memory: 128GiB
    osds:
      - 0
      - 1
    pending: []
    files:
      /etc/fstab: |
        //192.0.2.5/films /srv/films cifs _netdev 0 0
  pve2:
    pve: 8
    memory: 128GiB
    osds:
      - 2
      - 3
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
    files:
      /etc/fstab: |
        //192.0.2.5/films /srv/films cifs _netdev 0 0
  pve3:
    pve: 8
    memory: 128GiB
    osds:
      - 4
      - 5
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
    new-kernel: 6.8.12-18-pve
    files:
      /etc/fstab: |
        //192.0.2.5/films /srv/films cifs _netdev 0 0
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 1199439456
    on-boot: true
    status: running
    config:
      mp0: /srv/films/new,mp=/data
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 36575701973
    on-boot: true
    status: running
    shutdown-time: 300000ms
    config:
      mp0: /srv/films/new,mp=/data
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 10265294161
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: libxml2
          from: 2.12.7-1
          to: 2.12.7-2
          origin: Debian:13.2/stable
          changelog: unreachable
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 2280000ms
          for: 1080000ms
        - task: backup
          of: tank:vm/105
          after: 840000ms
          for: 300000ms
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 7358746350
    on-boot: true
    status: running
  "302":
    kind: lxc
    name: guest302
    on: pve3
    memory: 5037451928
    on-boot: true
    status: running
    shutdown-time: 420000ms
    config:
      mp0: /srv/films/new,mp=/data
storages:
  nightly:
    type: pbs
    server: 10.98.1.44
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending:
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
      - name: libexpat1
        source: expat
        from: 2.7.1-2
        to: 2.7.1-2+deb13u1
        origin: Debian:13.2/stable
        changelog:
          - CVE-2026-1111
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 540000ms
        for: 660000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 540000ms
        for: 360000ms
    failing:
      - openmediavault
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: libexpat1
        source: expat
        from: 2.7.1-2
        to: 2.7.1-2+deb13u1
        origin: Debian:13.2/stable
        changelog:
          - CVE-2026-1111
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
    services:
      - nginx.service
      - unbound.service
config:
  drain: when-rebooting
  reboot: always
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
      "100": shutdown
      "200": shutdown
      "302": shutdown
      all: migrate
    patch: {}
  on_repository_change: continue
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
    backup:
      snapshot: false
      kind: pbs
      vmid: 300
      name: guest300
  windows:
    - sun 05:00-05:33
    - sun 06:15-06:48
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  timer: approved-plans
chance:
  kinds:
    - archives locked
    - next boot
    - old kernel
    - slow boot
  every: 1800000ms
  calls-fail: 0
  rolls-back: kernel-in-next-turn
  restarts-damage: true
  after:
    step:
      - pause
      - client work
      - alert
      - alertmanager down
    warning: []
    pause:
      - repository moves
    handover: []
  timer: true
  starts-over: true
  accepts-plans: true
expect:
  run: finished
