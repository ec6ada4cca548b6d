# Seed 9001325
# nodes: pve1 (4 packages), pve2 (2 packages, a kernel), pve3 (4 packages), pve4 (2 packages), pve5 (3 packages, a kernel); proxroll on pve5
# guests: vm 100 on pve1, ct 101 on pve1, vm 300 on pve3 local, vm 301 on pve3 HA, vm 302 on pve3, vm 400 on pve4
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3,"moves_per_target":3,"memory_reserve_percent":0,"failed_nodes":2,"guests_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","300":"shutdown","302":"shutdown","all":"migrate"},"patch":{"tag:patch":true,"tag:frozen":"never"}},"new_kernel":"boot","reboot_by":"soft","nodes":{"pve3":{"patch":false},"pve4":{"receive_guests":false}},"hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"],"machines":{"files":{"kind":"omv","vmid":101,"name":"guest101","snapshot":true}}}
# swarm: hang, slow boot, storage, every 480 s; 2 % of the calls fail; after a step: long backup, client work, lists refreshed, guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve5
seed: 9001325
name: prod
max-workers: 2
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
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: lost
  pve2:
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
    new-kernel: 6.8.12-18-pve
    esps:
      - 5C1A-93F0
    loader: grub
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: lost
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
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
    grub-on: /dev/mapper/pve-root
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
  pve5:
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
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: lost
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 4828449818
    on-boot: true
    status: running
    storage: nas
    config:
      agent: "1"
    inside:
      pending: []
      services:
        - nginx.service
        - unbound.service
      loses-services:
        - nginx.service
    tags:
      - patch
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 3207230456
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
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
          after: 3540000ms
          for: 780000ms
        - writer: alice
          of: /srv/data/report.odt
          after: 840000ms
          for: 360000ms
        - writer: alice
          of: /srv/data/report.odt
          after: 3840000ms
          for: 660000ms
      hangs-once-upgraded: true
      failing:
        - openmediavault
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1GiB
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
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
      loses-services:
        - nginx.service
    tags:
      - patch
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 1114023855
    on-boot: true
    status: running
    ha: {}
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
      hangs-once-upgraded: true
    tags:
      - frozen
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 3709557298
    on-boot: true
    status: running
    storage: nas
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 4898405728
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
        - unbound.service
      hangs-once-upgraded: true
    tags:
      - frozen
storages:
  nas:
    type: nfs
    served-by: 101
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 3
    moves_per_target: 3
    memory_reserve_percent: 0
    failed_nodes: 2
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
      "100": shutdown
      "101": shutdown
      "300": shutdown
      "302": shutdown
      all: migrate
    patch:
      tag:patch: true
      tag:frozen: never
  new_kernel: boot
  reboot_by: soft
  nodes:
    pve3:
      patch: false
    pve4:
      receive_guests: false
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
  machines:
    files:
      kind: omv
      vmid: 101
      name: guest101
      snapshot: true
chance:
  kinds:
    - hang
    - slow boot
    - storage
  every: 480000ms
  calls-fail: 0.02
  after:
    step:
      - long backup
      - client work
      - lists refreshed
      - guest repository moves
    warning: []
    pause: []
  timer: true
  starts-over: true
  edits: guest-policy
expect:
  run: finished
