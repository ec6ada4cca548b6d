# Seed 16402162
# nodes: pve1 (12 packages, a kernel), pve2 (12 packages, a kernel), pve3 (11 packages, a kernel), pve4 (12 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1 HA, ct 200 on pve2, vm 300 on pve3, vm 400 on pve4 HA, vm 401 on pve4 HA
# quorum: {"qdevice":{}}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"block","type:vm":"migrate","type:ct":"migrate","pool:lab":"shutdown","tag:red":"migrate"},"patch":{}},"new_kernel":"try","deactivate_rebalance":true,"on_repository_change":"continue","repair_dpkg":"never","machines":{"pi":{"kind":"linux","host":"10.99.0.250","hold_paths":["/srv/do-not-patch"]}},"alertmanager":{"server":"http://192.0.2.9:9093","wait_for":["DiskFailing"]},"new_kernel_series_days":0,"lead_node":"pve3","lead_days":5,"nodes":{"pve3":{"upgrade":"security"}},"timer":"approved-plans"}
# drains pve1
# swarm: backup, guest lock, login, qdevice, slow boot, every 1800 s; 0 % of the calls fail; away for 3 h after a snapshot; snapshots fail; after a step: ceph rebalances, guest repository moves, maintenance ended; after a warning: client work; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 16402162
name: prod
quorum:
  qdevice: {}
crs: ha=dynamic,ha-auto-rebalance=1
alertmanager: 192.0.2.9:9093
ha:
  rules:
    - services:
        - vm:100
      nodes:
        - pve3
      affinity: negative
      strict: false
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
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface nic0 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports nic0
    corosync-links: 2
    new-series: 7.0.14-30-pve
  pve2:
    pve: 9
    memory: 32GiB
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
    installed-after-boot:
      - libc6
    corosync-links: 2
    new-series: 7.0.14-30-pve
  pve3:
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
    installed-after-boot:
      - libc6
    corosync-links: 2
    new-series: 7.0.14-30-pve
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
    loader: grub
    reboot-required:
      - libc6
    corosync-links: 2
    new-series: 7.0.14-30-pve
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 4818832096
    on-boot: true
    status: running
    ha: {}
    tags:
      - blue
    pool: lab
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 4326384608
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu200
    tags:
      - red
      - blue
    pool: prod
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 4907071842
    on-boot: true
    status: running
    tags:
      - red
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 2353006338
    on-boot: true
    status: running
    ha: {}
    tags: []
    pool: lab
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 2636890194
    on-boot: true
    status: running
    ha: {}
    config:
      uid: uuuuuuuuuuuuuuuuu401
    tags:
      - blue
    pool: prod
machines:
  10.99.0.250:
    name: pi
    pending: []
    services:
      - nginx.service
drain: pve1
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 2
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      all: block
      type:vm: migrate
      type:ct: migrate
      pool:lab: shutdown
      tag:red: migrate
    patch: {}
  new_kernel: try
  deactivate_rebalance: true
  on_repository_change: continue
  repair_dpkg: never
  machines:
    pi:
      kind: linux
      host: 10.99.0.250
      hold_paths:
        - /srv/do-not-patch
  alertmanager:
    server: http://192.0.2.9:9093
    wait_for:
      - DiskFailing
  new_kernel_series_days: 0
  lead_node: pve3
  lead_days: 5
  nodes:
    pve3:
      upgrade: security
  timer: approved-plans
do:
  - when: +1m after run drained
    node: pve1
    does: down
  - when: +292m after run drained
    node: pve1
    does: switched-on
  - when: +300m after run drained
    person: undrains
    node: pve1
chance:
  kinds:
    - backup
    - guest lock
    - login
    - qdevice
    - slow boot
  every: 1800000ms
  calls-fail: 0
  snapshots-fail: true
  absence: 10800000ms
  after:
    step:
      - ceph rebalances
      - guest repository moves
      - maintenance ended
    warning:
      - client work
    pause:
      - repository moves
  timer: true
  starts-over: false
expect:
  run: finished
