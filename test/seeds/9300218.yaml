# Seed 9300218
# nodes: pve1 (nothing pending), pve2 (11 packages, a kernel), pve3 (13 packages, a kernel), pve4 (13 packages, a kernel); proxroll on pve2
# guests: vm 100 on pve1 local deaf, ct 101 on pve1, vm 300 on pve3, vm 301 on pve3 stopped, vm 400 on pve4
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","all":"migrate"},"patch":{"100":{"name":"guest100","snapshot":false},"101":{"name":"guest101"},"300":{"name":"guest300"},"301":{"name":"guest301","snapshot":false},"400":{"name":"guest400","snapshot":false}}},"new_kernel":"boot","on_repository_change":"continue","repair_dpkg":"always","clean_up":"autoclean","attempts":{"refresh":4,"fetch":1,"guest":2,"upgrade":1,"reboot":1,"other":1},"alertmanager":{"server":"http://192.0.2.9:9093","wait_for":["DiskFailing"]},"hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"]}
# swarm: archives locked, backup, guest refuses, kill, power cycle, power off, service, slow boot, every 120 s; 0 % of the calls fail; away for 168 h after a snapshot; after a step: alert, alertmanager down, lists refreshed, manual shutdown, manual maintenance; after a warning: alert; after a pause: repository moves, guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 9300218
name: prod
alertmanager: 192.0.2.9:9093
nodes:
  pve1:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    esps:
      - 5C1A-93F0
    loader: grub
    unused:
      - libunused1
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: lxc-pve
        to: 7.0.0-1
        bytes: 1900000
      - name: pve-container
        to: 6.1.28
        bytes: 180000
      - name: pve-ha-manager
        to: 5.2.8
        bytes: 110000
      - name: pve-manager
        to: 9.3.1
        bytes: 4700000
        needs:
          - multipath-tools
          - nvme-cli
      - name: pve-qemu-kvm
        to: 11.1.3-1
        bytes: 34000000
      - name: qemu-server
        to: 9.2.24
        bytes: 430000
      - name: multipath-tools
        to: 0.11.1-2
        bytes: 400000
      - name: nvme-cli
        to: 2.13-2
        bytes: 800000
    new-kernel: 7.0.14-30-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    held:
      - pve-manager
  pve3:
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: lxc-pve
        to: 7.0.0-1
        bytes: 1900000
      - name: pve-container
        to: 6.1.28
        bytes: 180000
      - name: pve-ha-manager
        to: 5.2.8
        bytes: 110000
      - name: pve-manager
        to: 9.3.1
        bytes: 4700000
        needs:
          - multipath-tools
          - nvme-cli
      - name: pve-qemu-kvm
        to: 11.1.3-1
        bytes: 34000000
      - name: qemu-server
        to: 9.2.24
        bytes: 430000
      - name: multipath-tools
        to: 0.11.1-2
        bytes: 400000
      - name: nvme-cli
        to: 2.13-2
        bytes: 800000
    new-kernel: 7.0.14-30-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
      - name: lxc-pve
        to: 7.0.0-1
        bytes: 1900000
      - name: pve-container
        to: 6.1.28
        bytes: 180000
      - name: pve-ha-manager
        to: 5.2.8
        bytes: 110000
      - name: pve-manager
        to: 9.3.1
        bytes: 4700000
        needs:
          - multipath-tools
          - nvme-cli
      - name: pve-qemu-kvm
        to: 11.1.3-1
        bytes: 34000000
      - name: qemu-server
        to: 9.2.24
        bytes: 430000
      - name: multipath-tools
        to: 0.11.1-2
        bytes: 400000
      - name: nvme-cli
        to: 2.13-2
        bytes: 800000
    new-kernel: 7.0.14-30-pve
    grub-on: /dev/sda2
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 4097492661
    on-boot: true
    status: running
    storage: local
    shutdown-time: never
    config:
      uid: uuuuuuuuuuuuuuuuu100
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
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 7935730016
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      address: 10.97.0.54
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
      services:
        - unbound.service
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 9702968986
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu300
      agent: "1"
    inside:
      address: 10.97.0.53
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
      services:
        - unbound.service
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 9032856946
    on-boot: true
    status: stopped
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
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 15212987168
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
        - unbound.service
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
      "100": shutdown
      all: migrate
    patch:
      "100":
        name: guest100
        snapshot: false
      "101":
        snapshot: false
        name: guest101
      "300":
        snapshot: false
        name: guest300
      "301":
        name: guest301
        snapshot: false
      "400":
        name: guest400
        snapshot: false
  new_kernel: boot
  on_repository_change: continue
  repair_dpkg: always
  clean_up: autoclean
  attempts:
    refresh: 4
    fetch: 1
    guest: 2
    upgrade: 1
    reboot: 1
    other: 1
  alertmanager:
    server: http://192.0.2.9:9093
    wait_for:
      - DiskFailing
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
chance:
  kinds:
    - archives locked
    - backup
    - guest refuses
    - kill
    - power cycle
    - power off
    - service
    - slow boot
  every: 120000ms
  calls-fail: 0
  absence: 604800000ms
  after:
    step:
      - alert
      - alertmanager down
      - lists refreshed
      - manual shutdown
      - manual maintenance
    warning:
      - alert
    pause:
      - repository moves
      - guest repository moves
  timer: true
  starts-over: false
expect:
  run: finished
