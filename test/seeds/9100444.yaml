# Seed 9100444
# nodes: pve1 (6 packages, a kernel), pve2 (9 packages, a kernel), pve3 (7 packages, a kernel), pve4 (10 packages); proxroll on pve3
# guests: ct 100 on pve1 local, vm 200 on pve2 stopped, vm 201 on pve2 HA, vm 300 on pve3, vm 301 on pve3, ct 400 on pve4, vm 401 on pve4
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"leave","all":"migrate","tag:odd":"block"},"patch":{"100":{"name":"guest100","snapshot":true,"hold_paths":["/srv/do-not-patch"]}}},"deactivate_proxlb":true,"repair_dpkg":"always","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":1,"hold_paths":["/srv/do-not-patch"]},"media":{"kind":"linux","host":"192.0.2.6","hold_paths":["/srv/do-not-patch"]},"backup":{"kind":"pbs","vmid":201,"name":"guest201","hold_paths":["/srv/do-not-patch"]}},"windows":["sun 05:00-05:35","sun 06:15-06:48","daily 08:00-03:00"],"time_zone":"Europe/Berlin"}
# started by the timer, without an approval
# swarm: apt lock, guest moved, slow boot, every 480 s; 0.2 % of the calls fail; after a step: power cycle, client work, alert, guest repository moves; after a warning: cancel, client work; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 9100444
name: prod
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
    reboot-required:
      - libc6
    corosync-links: 2
  pve2:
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
    new-kernel: 6.17.4-2-pve
    proxlb: true
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface nic0 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports nic0
    corosync-links: 2
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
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
    corosync-links: 2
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
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    kernels:
      - 6.14.11-5-pve
    corosync-links: 2
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 10351058869
    on-boot: true
    status: running
    storage: local
    config:
      agent: "1"
    inside:
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
      services:
        - nginx.service
        - unbound.service
      hangs-once-upgraded: true
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 9709901130
    on-boot: true
    status: stopped
    tags:
      - odd
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 1250375384
    on-boot: true
    status: running
    ha: {}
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
          after: 4920000ms
          for: 540000ms
        - task: backup
          of: tank:vm/105
          after: 2460000ms
          for: 900000ms
        - task: backup
          of: tank:vm/105
          after: 120000ms
          for: 540000ms
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 5047846490
    on-boot: true
    status: running
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 9901311672
    on-boot: true
    status: running
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 1GiB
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
trigger: timer
config:
  drain: auto
  reboot: when-needed
  return_guests: true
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
      "100": leave
      all: migrate
      tag:odd: block
    patch:
      "100":
        name: guest100
        snapshot: true
        hold_paths:
          - /srv/do-not-patch
  deactivate_proxlb: true
  repair_dpkg: always
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
      hold_paths:
        - /srv/do-not-patch
    media:
      kind: linux
      host: 192.0.2.6
      hold_paths:
        - /srv/do-not-patch
    backup:
      snapshot: false
      kind: pbs
      vmid: 201
      name: guest201
      hold_paths:
        - /srv/do-not-patch
  windows:
    - sun 05:00-05:35
    - sun 06:15-06:48
    - daily 08:00-03:00
  time_zone: Europe/Berlin
chance:
  kinds:
    - apt lock
    - guest moved
    - slow boot
  every: 480000ms
  calls-fail: 0.002
  after:
    step:
      - power cycle
      - client work
      - alert
      - guest repository moves
    warning:
      - cancel
      - client work
    pause:
      - repository moves
  timer: true
  starts-over: false
expect:
  run: abandoned
