# Seed 9001035
# nodes: pve1 (8 packages, a kernel), pve2 (8 packages, a kernel), pve3 (9 packages, a kernel), pve4 (7 packages); proxroll on pve3
# guests: vm 100 on pve1, ct 101 on pve1, vm 102 on pve1 HA, vm 200 on pve2 stopped, ct 201 on pve2 HA, vm 300 on pve3, ct 301 on pve3 HA, vm 302 on pve3
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"},"patch":{"201":{"name":"guest201","update":"update"},"301":{"name":"guest301","update":"update"}}},"new_kernel":"try","nodes":{"pve1":{"patch":false}},"on_repository_change":"continue","clean_up":"none","machines":{"backup":{"kind":"pbs","vmid":102,"name":"guest102","snapshot":true},"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"both","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1","74:ac:b9:00:00:03":"device2","74:ac:b9:00:00:04":"device3","74:ac:b9:00:00:05":"device4","74:ac:b9:00:00:06":"device5"},"ssh":{"user":"admin"}}},"windows":["sun 04:00-04:55","sun 05:15-05:54","daily 07:00-02:00"],"time_zone":"UTC","hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"]}
# started by the timer, without an approval
# swarm: disk full, flapping, guest moved, kill, power off, every 120 s; 0 % of the calls fail; after a step: pause, power cycle, ceph rebalances, client work, alert; after a pause: timer, repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 9001035
name: prod
nodes:
  pve1:
    pve: 9
    memory: 32GiB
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
    grub-on: /dev/sda2
    unused:
      - libunused1
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
  pve2:
    pve: 9
    memory: 32GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    unused:
      - libunused1
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
  pve3:
    pve: 9
    memory: 32GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    unused:
      - libunused1
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    kernels:
      - 6.14.11-5-pve
  pve4:
    pve: 9
    memory: 32GiB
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
    grub-on: /dev/sda2
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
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
    memory: 2555887812
    on-boot: true
    status: running
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 3757611920
    on-boot: true
    status: running
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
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
        usb: type=read-only,message=disk is away
      work:
        - task: backup
          of: tank:vm/105
          after: 0ms
          for: 240000ms
      update-command: {}
      loses-services:
        - proxmox-backup-proxy.service
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 1969428878
    on-boot: true
    status: stopped
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 5091518048
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      address: 10.97.0.53
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
      services:
        - unbound.service
      update-command:
        exit-code: 114
    shutdown-time: 240000ms
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 2837019096
    on-boot: true
    status: running
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      address: 10.97.0.54
      pending: []
      services:
        - unbound.service
      update-command:
        exit-code: 1
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 2990541239
    on-boot: true
    status: running
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: udm
        name: net0
        model: C
        newer: 7.2.120.16300
        boot-time: 360000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: B
        uplink: 74:ac:b9:00:00:01
        boot-time: 120000ms
      74:ac:b9:00:00:03:
        type: uap
        name: net2
        model: A
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 240000ms
      74:ac:b9:00:00:04:
        type: uap
        name: net3
        model: C
        uplink: 74:ac:b9:00:00:03
        boot-time: 240000ms
      74:ac:b9:00:00:05:
        type: usw
        name: net4
        model: A
        uplink: 74:ac:b9:00:00:02
        newer: 7.2.120.16300
        boot-time: 60000ms
        ignores-orders: 1
        without-ssh: true
      74:ac:b9:00:00:06:
        type: uap
        name: net5
        model: B
        uplink: 74:ac:b9:00:00:03
        newer: 7.2.120.16300
        boot-time: 360000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:05
      pve2:
        - 74:ac:b9:00:00:02
      pve3:
        - 74:ac:b9:00:00:01
      pve4:
        - 74:ac:b9:00:00:02
trigger: timer
config:
  drain: when-rebooting
  reboot: when-needed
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
      all: migrate
    patch:
      "201":
        snapshot: false
        name: guest201
        update: update
      "301":
        snapshot: false
        name: guest301
        update: update
  new_kernel: try
  nodes:
    pve1:
      patch: false
  on_repository_change: continue
  clean_up: none
  machines:
    backup:
      kind: pbs
      vmid: 102
      name: guest102
      snapshot: true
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
  windows:
    - sun 04:00-04:55
    - sun 05:15-05:54
    - daily 07:00-02:00
  time_zone: UTC
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
chance:
  kinds:
    - disk full
    - flapping
    - guest moved
    - kill
    - power off
  every: 120000ms
  calls-fail: 0
  after:
    step:
      - pause
      - power cycle
      - ceph rebalances
      - client work
      - alert
    warning: []
    pause:
      - timer
      - repository moves
  timer: true
  starts-over: false
  resumes-now: true
expect:
  run: finished
