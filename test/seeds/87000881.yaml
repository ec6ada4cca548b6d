# Seed 87000881
# nodes: pve1 (3 packages, a kernel), pve2 (3 packages, a kernel), pve3 (4 packages, a kernel), pve4 (3 packages), pve5 (nothing pending); proxroll on pve5
# guests: vm 100 on pve1 HA, vm 101 on pve1 stopped, vm 102 on pve1, vm 500 on pve5 stopped local, vm 501 on pve5, ct 502 on pve5 HA
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":3,"moves_per_target":3,"memory_reserve_percent":20,"failed_nodes":1,"guests_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"500":"leave","501":"shutdown","all":"migrate","tag:blue":"shutdown","tag:odd":"block","guest100":"shutdown","guest102":"shutdown","guest502":"shutdown"},"patch":{"100":{"name":"guest100","hold_paths":["/srv/do-not-patch"]},"101":{"name":"guest101","hold_paths":["/srv/do-not-patch"]},"500":{"name":"guest500","hold_paths":["/srv/do-not-patch"]},"502":{"name":"guest502","snapshot":"keep","hold_paths":["/srv/do-not-patch"]},"type:ct":{"snapshot":false},"tag:blue":"never"}},"new_kernel":"try-or-block","reboot_by":"soft","deactivate_proxlb":true,"upgrade":"security","upgrade_also":["pve-*","proxmox-*"],"on_repository_change":"continue","repair_dpkg":"never","attempts":{"refresh":2,"fetch":3,"guest":1,"upgrade":2,"reboot":3,"other":4},"nodes":{"pve1":{"reboot_by":"soft"}},"new_kernel_series_days":60,"timer":"approved-plans"}
# started by the timer, with an approval
# targets: 502, node:pve4
# swarm: archives locked, clock, disk full, guest appears, new kernel hangs, every 45 s; 0 % of the calls fail; after a step: pause, long backup, client work, alert, alertmanager down, second run, repository moves, version rejected; after a warning: cancel, alert; after a pause: repository moves, guest repository moves, version rejected; after a handover: kill
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve5
seed: 87000881
name: prod
crs: ha=static
nodes:
  pve1:
    pve: 8
    memory: 64GiB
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
    zfs: absent
    quick-boots: earned
    redundant-storage:
      - multipath
    resync-time: 720000ms
    new-series: 6.14.8-2-pve
  pve2:
    pve: 8
    memory: 64GiB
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
    new-kernel: 6.8.12-18-pve
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    redundant-storage:
      - multipath
    resync-time: 720000ms
    new-series: 6.14.8-2-pve
  pve3:
    pve: 8
    memory: 64GiB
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: lost
    redundant-storage:
      - multipath
    resync-time: 720000ms
    new-series: 6.14.8-2-pve
  pve4:
    pve: 8
    memory: 64GiB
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
    proxlb: true
    redundant-storage:
      - multipath
    resync-time: 720000ms
  pve5:
    pve: 8
    memory: 64GiB
    osds: []
    pending: []
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    redundant-storage:
      - multipath
    resync-time: 60000ms
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 5631892392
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
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - nginx.service
        - unbound.service
    storage: nas
    tags:
      - red
    pool: lab
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 2296462503
    on-boot: true
    status: stopped
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: libssl3t64
          source: openssl
          from: 3.5.1-1
          to: 3.5.1-1+deb13u1
          origin: Debian-Security:13/stable-security
        - name: libxml2
          from: 2.12.7-1
          to: 2.12.7-2
          origin: Debian:13.2/stable
          changelog: unreachable
        - name: apparmor
          from: 4.1.0-1
          to: 4.1.0-2
          origin: Debian:13.2/stable
          requests-reboot: true
      services:
        - nginx.service
        - unbound.service
      files:
        /srv/do-not-patch: |
          busy
    tags: []
    pool: lab
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 2974306435
    on-boot: true
    status: running
    storage: nas
    tags: []
    pool: prod
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 3493575703
    on-boot: true
    status: stopped
    storage: local
    config:
      agent: "1"
    inside:
      pending:
        - name: libssl3t64
          source: openssl
          from: 3.5.1-1
          to: 3.5.1-1+deb13u1
          origin: Debian-Security:13/stable-security
      services:
        - nginx.service
      loses-services:
        - nginx.service
    tags:
      - red
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 2881735406
    on-boot: true
    status: running
    storage: nas
    tags:
      - red
    pool: prod
  "502":
    kind: lxc
    name: guest502
    on: pve5
    memory: 3460734334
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
        - name: libssl3t64
          source: openssl
          from: 3.5.1-1
          to: 3.5.1-1+deb13u1
          origin: Debian-Security:13/stable-security
      services:
        - nginx.service
        - unbound.service
      hangs-once-upgraded: true
    tags: []
    pool: lab
storages:
  nas:
    type: truenasplugin
    shared: true
    served-by: 502
machines: {}
trigger: timer
approved: stored
targets:
  - "502"
  - node:pve4
config:
  drain: auto
  reboot: when-needed
  return_guests: false
  limits:
    moves_at_once: 3
    moves_per_target: 3
    memory_reserve_percent: 20
    failed_nodes: 1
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
      "500": leave
      "501": shutdown
      all: migrate
      tag:blue: shutdown
      tag:odd: block
      guest100: shutdown
      guest102: shutdown
      guest502: shutdown
    patch:
      "100":
        name: guest100
        hold_paths:
          - /srv/do-not-patch
      "101":
        name: guest101
        hold_paths:
          - /srv/do-not-patch
      "500":
        name: guest500
        hold_paths:
          - /srv/do-not-patch
      "502":
        name: guest502
        snapshot: keep
        hold_paths:
          - /srv/do-not-patch
      type:ct:
        snapshot: false
      tag:blue: never
  new_kernel: try-or-block
  reboot_by: soft
  deactivate_proxlb: true
  upgrade: security
  upgrade_also:
    - pve-*
    - proxmox-*
  on_repository_change: continue
  repair_dpkg: never
  attempts:
    refresh: 2
    fetch: 3
    guest: 1
    upgrade: 2
    reboot: 3
    other: 4
  nodes:
    pve1:
      reboot_by: soft
  new_kernel_series_days: 60
  timer: approved-plans
do:
  - when: start
    kernel: 6.8.12-18-pve
    regression: fails-unit
    unit: pveproxy
chance:
  kinds:
    - archives locked
    - clock
    - disk full
    - guest appears
    - new kernel hangs
  every: 45000ms
  calls-fail: 0
  after:
    step:
      - pause
      - long backup
      - client work
      - alert
      - alertmanager down
      - second run
      - repository moves
      - version rejected
    warning:
      - cancel
      - alert
    pause:
      - repository moves
      - guest repository moves
      - version rejected
    handover:
      - kill
  timer: true
  starts-over: true
expect:
  run: finished
