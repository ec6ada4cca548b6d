# Seed 268227103
# nodes: pve1 (6 packages, a kernel), pve2 (7 packages, a kernel), pve3 (8 packages, a kernel), pve4 (7 packages, a kernel); proxroll on pve3
# guests: ct 100 on pve1, vm 101 on pve1, ct 102 on pve1, vm 200 on pve2, ct 201 on pve2 HA, vm 300 on pve3 local, ct 400 on pve4 HA
# quorum: {"qdevice":{}}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"300":"shutdown","all":"migrate"},"patch":{"100":{"name":"guest100","snapshot":false},"201":{"name":"guest201","snapshot":true}}},"reboot_by":"quick","deactivate_proxlb":true,"machines":{"pi":{"kind":"linux","host":"10.99.0.250"}},"attempts":{"refresh":2,"fetch":1,"guest":1,"upgrade":4,"reboot":4,"other":4}}
# swarm: guest moved, next boot, no fast restart, person, every 480 s; 2 % of the calls fail; away for 168 h after a snapshot
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 268227103
name: prod
quorum:
  qdevice: {}
crs: ha=static
nodes:
  pve1:
    pve: 9
    memory: 128GiB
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    proxlb: true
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
    pve: 9
    memory: 128GiB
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
      - name: pve-ha-manager
        to: 5.0.8
        bytes: 90000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
  pve3:
    pve: 9
    memory: 128GiB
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: lost
  pve4:
    pve: 9
    memory: 128GiB
    osds: []
    pending:
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 2324110019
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
        - unbound.service
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 4711353120
    on-boot: true
    status: running
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 2976916341
    on-boot: true
    status: running
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 6612827968
    on-boot: true
    status: running
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 14371845381
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      pending: []
      services:
        - nginx.service
      loses-services:
        - nginx.service
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 14956289738
    on-boot: true
    status: running
    storage: local
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 15812476064
    on-boot: true
    status: running
    ha: {}
machines:
  10.99.0.250:
    name: pi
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
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "300": shutdown
      all: migrate
    patch:
      "100":
        name: guest100
        snapshot: false
      "201":
        name: guest201
        snapshot: true
  reboot_by: quick
  deactivate_proxlb: true
  machines:
    pi:
      kind: linux
      host: 10.99.0.250
  attempts:
    refresh: 2
    fetch: 1
    guest: 1
    upgrade: 4
    reboot: 4
    other: 4
chance:
  kinds:
    - guest moved
    - next boot
    - no fast restart
    - person
  every: 480000ms
  calls-fail: 0.02
  absence: 604800000ms
expect:
  run: finished
