# Seed 1000001
# nodes: pve1 (nothing pending), pve2 (nothing pending), pve3 (6 packages, a kernel), pve4 (8 packages); proxroll on pve1
# guests: ct 100 on pve1, vm 101 on pve1, ct 200 on pve2, vm 300 on pve3, vm 301 on pve3 stopped HA, ct 400 on pve4 HA, vm 401 on pve4 local, vm 402 on pve4 HA
# quorum: {"qdevice":{}}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"replica_age_minutes":30},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","401":"leave","all":"migrate","tag:odd":"migrate"},"patch":{}},"deactivate_rebalance":true,"on_repository_change":"continue","machines":{"backup":{"kind":"pbs","vmid":101,"name":"guest101"},"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"},"pi":{"kind":"linux","host":"10.99.0.250"}},"attempts":{"refresh":2,"fetch":1,"guest":1,"upgrade":4,"reboot":4,"other":2}}
# swarm: kill, new kernel hangs, service, torn, every 480 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 1000001
name: prod
quorum:
  qdevice: {}
crs: ha=dynamic,ha-auto-rebalance=1
nodes:
  pve1:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
    new-kernel: 6.17.4-2-pve
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface nic0 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports nic0
  pve4:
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
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 3858295352
    on-boot: true
    status: running
    storage: tank
    disk: 8GiB
    replicas:
      pve3:
        age: 2760000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 10682126512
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
      work:
        - task: backup
          of: tank:vm/105
          after: 2580000ms
          for: 900000ms
    storage: tank
    disk: 8GiB
    replicas:
      pve2:
        age: 4380000ms
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 10239985946
    on-boot: true
    status: running
    shutdown-time: 300000ms
    storage: tank
    disk: 8GiB
    replicas:
      pve3:
        age: 1920000ms
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 8079734410
    on-boot: true
    status: running
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 8429022690
    on-boot: true
    status: stopped
    ha: {}
    tags:
      - odd
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 2397652268
    on-boot: true
    status: running
    ha: {}
    shutdown-time: 360000ms
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 3441843368
    on-boot: true
    status: running
    storage: local
    tags:
      - odd
  "402":
    kind: qemu
    name: guest402
    on: pve4
    memory: 5822572437
    on-boot: true
    status: running
    ha: {}
    tags:
      - odd
    shutdown-time: 240000ms
storages:
  nas:
    type: nfs
    served-by: 100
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
        after: 1500000ms
        for: 840000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 2400000ms
        for: 780000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 3120000ms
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
  10.99.0.250:
    name: pi
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - nginx.service
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    replica_age_minutes: 30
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
      "401": leave
      all: migrate
      tag:odd: migrate
    patch: {}
  deactivate_rebalance: true
  on_repository_change: continue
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
    pi:
      kind: linux
      host: 10.99.0.250
  attempts:
    refresh: 2
    fetch: 1
    guest: 1
    upgrade: 4
    reboot: 4
    other: 2
chance:
  kinds:
    - kill
    - new kernel hangs
    - service
    - torn
  every: 480000ms
  calls-fail: 0
expect:
  run: finished
