# Seed 86000895
# nodes: pve1 (4 packages), pve2 (5 packages), pve3 (5 packages), pve4 (13 packages, a kernel), pve5 (10 packages, a kernel); proxroll on pve4
# guests: ct 100 on pve1 HA, vm 200 on pve2, vm 201 on pve2, vm 202 on pve2, ct 300 on pve3 HA deaf, vm 500 on pve5 stopped, ct 501 on pve5 HA
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1,"guests_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate-or-shutdown","pool:lab":"shutdown","tag:red":"migrate-or-shutdown"},"patch":{"501":{"name":"guest501","snapshot":true},"type:ct":true,"pool:prod":false,"pool:lab":"never","guest100":{},"guest200":{},"guest300":{},"guest500":{"snapshot":true}}},"reboot_by":"quick","upgrade":"security","upgrade_also":["pve-*","proxmox-*"],"windows":["sun 04:00-04:58","sun 05:15-05:55","daily 07:00-02:00"],"time_zone":"UTC","timer":"approved-plans"}
# swarm: apt lock, disk full, guest appears, lists locked, power off, qdevice, every 1800 s; 0 % of the calls fail; after a step: ceph rebalances, client work, alert, alertmanager down, guest stopped, version rejected, manual maintenance; after a pause: guest repository moves; after a handover: power cycle
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 86000895
name: prod
ha:
  rules:
    - services:
        - ct:300
      nodes:
        - pve1
      affinity: negative
      strict: true
    - services:
        - ct:501
      nodes:
        - pve3
      affinity: negative
      strict: false
nodes:
  pve1:
    pve: 9
    memory: 128GiB
    osds: []
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    pending:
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
      - name: qemu-server
        to: 9.2.24
        bytes: 430000
  pve2:
    pve: 9
    memory: 128GiB
    osds: []
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: lost
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    pending:
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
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
      - name: qemu-server
        to: 9.2.24
        bytes: 430000
  pve3:
    pve: 9
    memory: 128GiB
    osds: []
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    pending:
      - name: libpve-storage-perl
        to: 9.1.0
        bytes: 150000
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
      - name: qemu-server
        to: 9.2.24
        bytes: 430000
  pve4:
    pve: 9
    memory: 128GiB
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
  pve5:
    pve: 9
    memory: 128GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 9982432277
    on-boot: true
    status: running
    ha: {}
    config:
      uid: uuuuuuuuuuuuuuuuu100
      agent: "1"
    inside:
      address: 10.97.0.53
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
      services:
        - unbound.service
    tags:
      - blue
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 5377720074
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
      failing:
        - nginx
    tags:
      - red
      - blue
    pool: lab
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 12251965244
    on-boot: true
    status: running
    config:
      uid: uuuuuuuuuuuuuuuuu201
      agent: "1"
    inside:
      answers-after: 300000ms
    tags:
      - blue
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 5340121799
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      answers-after: 60000ms
    tags: []
    pool: lab
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 33672281301
    on-boot: true
    status: running
    ha: {}
    shutdown-time: never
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
    tags: []
    pool: prod
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 13025874469
    on-boot: true
    status: stopped
    config:
      agent: "1"
      hostpci0: 0000:01:00.0
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
      services:
        - nginx.service
      failing:
        - nginx
    tags: []
  "501":
    kind: lxc
    name: guest501
    on: pve5
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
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
    tags: []
    pool: prod
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
    guests_at_once: 3
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      all: migrate-or-shutdown
      pool:lab: shutdown
      tag:red: migrate-or-shutdown
    patch:
      "501":
        name: guest501
        snapshot: true
      type:ct: true
      pool:prod: false
      pool:lab: never
      guest100: {}
      guest200: {}
      guest300: {}
      guest500:
        snapshot: true
  reboot_by: quick
  upgrade: security
  upgrade_also:
    - pve-*
    - proxmox-*
  windows:
    - sun 04:00-04:58
    - sun 05:15-05:55
    - daily 07:00-02:00
  time_zone: UTC
  timer: approved-plans
chance:
  kinds:
    - apt lock
    - disk full
    - guest appears
    - lists locked
    - power off
    - qdevice
  every: 1800000ms
  calls-fail: 0
  rolls-back: kernel-in-next-turn
  after:
    step:
      - ceph rebalances
      - client work
      - alert
      - alertmanager down
      - guest stopped
      - version rejected
      - manual maintenance
    warning: []
    pause:
      - guest repository moves
    handover:
      - power cycle
  timer: true
  starts-over: true
expect:
  run: finished
