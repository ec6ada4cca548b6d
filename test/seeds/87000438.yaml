# Seed 87000438
# nodes: pve1 (8 packages), pve2 (7 packages, a kernel), pve3 (nothing pending), pve4 (5 packages, a kernel), pve5 (8 packages), pve6 (7 packages, a kernel); proxroll on pve2
# guests: ct 100 on pve1, vm 200 on pve2 stopped, ct 400 on pve4 HA, vm 401 on pve4 local, ct 402 on pve4 local HA, vm 500 on pve5 local, vm 501 on pve5 HA deaf, ct 600 on pve6, vm 601 on pve6 HA, ct 880 on pve2
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":2,"moves_per_target":2,"memory_reserve_percent":20,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"401":"migrate-or-shutdown","500":"migrate-or-shutdown","880":"shutdown","all":"migrate-or-shutdown","tag:odd":"migrate-or-shutdown"},"patch":{"501":{"reboot":"always","name":"guest501","update":"update"},"600":{"name":"guest600","update":"update"},"880":{"name":"media880","snapshot":"if-possible","backup":"nightly"}}},"on_repository_change":"continue","repair_dpkg":"always","machines":{"backup":{"reboot":"always","kind":"pbs","vmid":402,"name":"guest402"}},"attempts":{"refresh":1,"fetch":4,"guest":1,"upgrade":3,"reboot":3,"other":2},"windows":["sun 05:00-05:47","sun 06:15-06:50","daily 08:00-03:00"],"time_zone":"Europe/Berlin","alertmanager":{"server":"http://192.0.2.9:9093","wait_for":["DiskFailing"]},"timer":"approved-plans"}
# swarm: boots without a link, guest lock, storage, every 120 s; 0 % of the calls fail; after a step: ceph rebalances, long backup, client work, alert, patched node gets worse; after a pause: repository moves; after a handover: pause, kill, power cycle
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 87000438
name: prod
rejections:
  - package: docker-ce
    version: "*29.0*"
    machine: "402"
  - package: docker-ce
    version: "*29.0*"
    machine: "600"
alertmanager: 192.0.2.9:9093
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
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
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
      - name: pve-ha-manager
        to: 5.0.8
        bytes: 90000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    new-kernel: 6.17.4-2-pve
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
  pve4:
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
      - name: pve-ha-manager
        to: 5.0.8
        bytes: 90000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    new-kernel: 6.17.4-2-pve
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
  pve5:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
  pve6:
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
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 6374508933
    on-boot: true
    status: running
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 7405541872
    on-boot: true
    status: stopped
    config:
      agent: "1"
    inside:
      answers-after: 1800000ms
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 3872829601
    on-boot: true
    status: running
    ha: {}
    tags:
      - odd
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 3683507576
    on-boot: true
    status: running
    storage: local
  "402":
    storage: local
    kind: lxc
    name: guest402
    on: pve4
    memory: 2529971859
    on-boot: true
    status: running
    ha: {}
    tags:
      - odd
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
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
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: type=read-only,message=disk is away
      work:
        - task: backup
          of: tank:vm/105
          after: 4680000ms
          for: 420000ms
        - task: backup
          of: tank:vm/105
          after: 420000ms
          for: 840000ms
        - task: backup
          of: tank:vm/105
          after: 540000ms
          for: 840000ms
      update-command:
        for: 7200000ms
        upgrades: all
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 2657445440
    on-boot: true
    status: running
    storage: local
    config:
      agent: "1"
    inside:
      answers-after: 300000ms
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 8122791530
    on-boot: true
    status: running
    ha: {}
    shutdown-time: never
    config:
      agent: "1"
    inside:
      address: 10.97.0.54
      pending:
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
        - name: libzstd1
          source: libzstd
          from: 1.5.7-1
          to: 1.5.7-2
          origin: Debian:13.2/stable
      services:
        - unbound.service
      update-command:
        breaks:
          - cron.service
        upgrades: all
  "600":
    kind: lxc
    name: guest600
    on: pve6
    memory: 7751596394
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      address: 10.97.0.53
      pending:
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
        - name: libexpat1
          source: expat
          from: 2.7.1-2
          to: 2.7.1-2+deb13u1
          origin: Debian:13.2/stable
          changelog:
            - CVE-2026-1111
      services:
        - unbound.service
      update-command:
        breaks:
          - cron.service
        upgrades: without-pins
  "601":
    kind: qemu
    name: guest601
    on: pve6
    memory: 6311490245
    on-boot: true
    status: running
    ha: {}
  "880":
    storage: subvols
    kind: lxc
    name: media880
    on: pve2
    on-boot: true
    memory: 512MiB
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: curl
          from: 8.14.1-2
          to: 8.14.1-2+deb13u1
          origin: Debian-Security:13/stable-security
      services:
        - nginx.service
    config:
      mp0: /srv/media,mp=/media
    backup:
      storage: shared
    other-backups:
      - storage: nightly
        age: 288000000ms
      - storage: nightly
        age: 720000000ms
        notes: before the updates of proxroll run 20260104-0400-7a1c
        protected: false
    backup-time: 2400000ms
storages:
  nightly:
    type: pbs
    server: 10.98.1.146
  dumps:
    type: nfs
    content: backup
    prune-backups: keep-last=1
  subvols:
    type: lvmthin
    content: rootdir
config:
  drain: auto
  reboot: when-needed
  return_guests: false
  limits:
    moves_at_once: 2
    moves_per_target: 2
    memory_reserve_percent: 20
    failed_nodes: 2
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "401": migrate-or-shutdown
      "500": migrate-or-shutdown
      "880": shutdown
      all: migrate-or-shutdown
      tag:odd: migrate-or-shutdown
    patch:
      "501":
        snapshot: false
        reboot: always
        name: guest501
        update: update
      "600":
        snapshot: false
        name: guest600
        update: update
      "880":
        name: media880
        snapshot: if-possible
        backup: nightly
  on_repository_change: continue
  repair_dpkg: always
  machines:
    backup:
      snapshot: false
      reboot: always
      kind: pbs
      vmid: 402
      name: guest402
  attempts:
    refresh: 1
    fetch: 4
    guest: 1
    upgrade: 3
    reboot: 3
    other: 2
  windows:
    - sun 05:00-05:47
    - sun 06:15-06:50
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  alertmanager:
    server: http://192.0.2.9:9093
    wait_for:
      - DiskFailing
  timer: approved-plans
do:
  - when: start
    regression: hangs-at-boot
    kernel: 6.17.4-2-pve
  - when: +10s after backup of guest 880 begins
    kill: agent
    restart-after: 10s
chance:
  kinds:
    - boots without a link
    - guest lock
    - storage
  every: 120000ms
  calls-fail: 0
  after:
    step:
      - ceph rebalances
      - long backup
      - client work
      - alert
      - patched node gets worse
    warning: []
    pause:
      - repository moves
    handover:
      - pause
      - kill
      - power cycle
  timer: true
  starts-over: true
expect:
  run: finished
