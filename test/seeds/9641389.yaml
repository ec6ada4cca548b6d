# Seed 9641389
# nodes: pve1 (4 packages, a kernel), pve2 (4 packages), pve3 (4 packages), pve4 (3 packages), pve5 (2 packages, a kernel), pve6 (2 packages); proxroll on pve5
# guests: ct 100 on pve1, vm 101 on pve1, ct 102 on pve1, vm 200 on pve2, vm 201 on pve2, vm 202 on pve2, vm 400 on pve4 deaf, ct 401 on pve4 deaf, vm 500 on pve5, vm 501 on pve5
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":3,"moves_per_target":3,"memory_reserve_percent":0,"failed_nodes":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"},"patch":{}},"repair_dpkg":"never","machines":{"backup":{"kind":"pbs","vmid":101,"name":"guest101"},"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"}},"attempts":{"refresh":1,"fetch":2,"guest":4,"upgrade":2,"reboot":4,"other":1}}
# swarm: backup, clock, flapping, next boot, repository moves, slow boot, every 120 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve5
seed: 9641389
name: prod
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
  pve2:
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
    kernels:
      - 6.8.12-14-pve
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
    reboot-required:
      - libc6
  pve5:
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
    new-kernel: 6.8.12-18-pve
  pve6:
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
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 3353234449
    on-boot: true
    status: running
    shutdown-time: 480000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1264347983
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
      work: []
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 2626954308
    on-boot: true
    status: running
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 3475821414
    on-boot: true
    status: running
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 3455025133
    on-boot: true
    status: running
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 3724482828
    on-boot: true
    status: running
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 1183956877
    on-boot: true
    status: running
    shutdown-time: never
  "401":
    kind: lxc
    name: guest401
    on: pve4
    memory: 1GiB
    on-boot: true
    status: running
    shutdown-time: never
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 4065601378
    on-boot: true
    status: running
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 1211112654
    on-boot: true
    status: running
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
        after: 1980000ms
        for: 1020000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 4920000ms
        for: 240000ms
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
config:
  drain: auto
  reboot: when-needed
  return_guests: false
  limits:
    moves_at_once: 3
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
      all: migrate
    patch: {}
  repair_dpkg: never
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 101
      name: guest101
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
  attempts:
    refresh: 1
    fetch: 2
    guest: 4
    upgrade: 2
    reboot: 4
    other: 1
chance:
  kinds:
    - backup
    - clock
    - flapping
    - next boot
    - repository moves
    - slow boot
  every: 120000ms
  calls-fail: 0
expect:
  run: finished
