# Seed 4000540
# nodes: pve1 (3 packages, a kernel, OSDs 0 1), pve2 (3 packages, a kernel, OSDs 2 3), pve3 (2 packages, OSDs 4 5), pve4 (3 packages, OSDs 6 7), pve5 (4 packages, a kernel, OSDs 8 9); proxroll on pve5; Ceph: {"monitors":["pve3","pve4","pve5"],"managers":["pve1","pve2"],"mds":["pve5","pve2"],"checks":{"POOL_NO_REDUNDANCY":{"severity":"HEALTH_WARN"}}}
# guests: vm 100 on pve1, vm 101 on pve1, ct 102 on pve1, vm 200 on pve2, ct 201 on pve2, ct 202 on pve2, vm 300 on pve3, vm 301 on pve3 deaf, vm 500 on pve5
# quorum: {}
# config: {"drain":"always","reboot":"never","return_guests":true,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","200":"shutdown","202":"shutdown","301":"shutdown","all":"shutdown"},"patch":{"101":{"name":"guest101","snapshot":true},"102":{"name":"guest102","snapshot":true},"201":{"name":"guest201","snapshot":true},"202":{"name":"guest202","snapshot":true},"300":{"name":"guest300","snapshot":true},"301":{"name":"guest301","snapshot":true},"500":{"name":"guest500","snapshot":true}}},"nodes":{"pve2":{"patch":false}},"on_repository_change":"continue","repair_dpkg":"never","machines":{"backup":{"kind":"pbs","vmid":100,"name":"guest100"},"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"}},"harmless_ceph_checks":["POOL_NO_REDUNDANCY"]}
# swarm: disk full, guest appears, login, no fast restart, power cycle, storage, torn, every 45 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve5
seed: 4000540
name: prod
ceph:
  monitors:
    - pve3
    - pve4
    - pve5
  managers:
    - pve1
    - pve2
  mds:
    - pve5
    - pve2
  checks:
    POOL_NO_REDUNDANCY:
      severity: HEALTH_WARN
nodes:
  pve1:
    pve: 8
    memory: 32GiB
    osds:
      - 0
      - 1
    pending:
      - name: libc6
        to: 2.36-9+deb12u13
        origin: Debian-Security:12/oldstable-security
        bytes: 2700000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
    kernels:
      - 6.8.12-14-pve
  pve2:
    pve: 8
    memory: 32GiB
    osds:
      - 2
      - 3
    pending:
      - name: libc6
        to: 2.36-9+deb12u13
        origin: Debian-Security:12/oldstable-security
        bytes: 2700000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
  pve3:
    pve: 8
    memory: 32GiB
    osds:
      - 4
      - 5
    pending:
      - name: libpve-common-perl
        to: 8.3.8
        bytes: 180000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
    installed-after-boot:
      - libc6
  pve4:
    pve: 8
    memory: 32GiB
    osds:
      - 6
      - 7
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
  pve5:
    pve: 8
    memory: 32GiB
    osds:
      - 8
      - 9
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
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 2295438950
    on-boot: true
    status: running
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
        usb: ""
      work: []
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 2338674871
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
        - unbound.service
    shutdown-time: 300000ms
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 2746225880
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
      failing:
        - nginx
      hangs-once-upgraded: true
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 3102610493
    on-boot: true
    status: running
    storage: nas
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 3364365243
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
      loses-services:
        - nginx.service
      hangs-once-upgraded: true
  "202":
    kind: lxc
    name: guest202
    on: pve2
    memory: 3451843455
    on-boot: true
    status: running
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
      hangs-once-upgraded: true
    storage: nas
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 3430993160
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
      failing:
        - nginx
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    shutdown-time: never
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
      hangs-once-upgraded: true
    storage: nas
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 2812363397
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
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 4440000ms
        for: 960000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 4320000ms
        for: 420000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 3000000ms
        for: 840000ms
    hangs-once-upgraded: true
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
      - unbound.service
config:
  drain: always
  reboot: never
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
      "202": shutdown
      "301": shutdown
      all: shutdown
    patch:
      "101":
        name: guest101
        snapshot: true
      "102":
        name: guest102
        snapshot: true
      "201":
        name: guest201
        snapshot: true
      "202":
        name: guest202
        snapshot: true
      "300":
        name: guest300
        snapshot: true
      "301":
        name: guest301
        snapshot: true
      "500":
        name: guest500
        snapshot: true
  nodes:
    pve2:
      patch: false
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
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
  harmless_ceph_checks:
    - POOL_NO_REDUNDANCY
chance:
  kinds:
    - disk full
    - guest appears
    - login
    - no fast restart
    - power cycle
    - storage
    - torn
  every: 45000ms
  calls-fail: 0
expect:
  run: finished
