# Seed 1000600235
# nodes: pve1 (3 packages, a kernel), pve2 (nothing pending), pve3 (3 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1, vm 300 on pve3 HA
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate","type:ct":"shutdown","tag:blue":"shutdown"},"patch":{"type:ct":{"snapshot":"keep"},"type:vm":{"snapshot":true},"pool:prod":true,"pool:lab":{"snapshot":true},"tag:red":{"snapshot":false},"tag:blue":{"snapshot":"keep"},"guest100":{"update":"update"}}},"reboot_by":"auto","repair_dpkg":"always","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"}},"windows":["sun 04:00-05:01","sun 05:15-05:49","daily 07:00-02:00"],"time_zone":"UTC","timer":"approved-plans","hooks":{"nodes":{"for":"nodes","before":"/usr/local/sbin/before-nodes","after":"/usr/local/sbin/after-nodes","timeout_minutes":20,"retry_minutes":5},"guests":{"for":"guests","before":"/usr/local/sbin/before-guests","after":"/usr/local/sbin/after-guests"}}}
# started by the timer, with an approval
# swarm: ceph rebalances, guest deleted, login, every 45 s; 2 % of the calls fail; restarts do damage; after a step: power cycle, alertmanager down, guest repository moves; after a warning: cancel, alert; after a pause: timer, repository moves; after a handover: power cycle
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 1000600235
name: prod
rejections:
  - package: docker-ce
    version: 5:29.0.0-1
    machine: "100"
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: lost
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
      /usr/local/sbin/before-nodes: |
        #!/bin/sh
        test -e /root/before-nodes || { touch /root/before-nodes; exit 75; }
      /usr/local/sbin/after-nodes: |
        #!/bin/sh
        sleep 600 &
      /usr/local/sbin/before-guests: |
        #!/bin/sh
        sleep 780
      /usr/local/sbin/after-guests: |
        #!/bin/sh
        sleep 20
  pve2:
    pve: 8
    memory: 64GiB
    osds: []
    pending: []
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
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
    new-kernel: 6.8.12-18-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: lost
    kernels:
      - 6.8.12-14-pve
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 11251785KiB
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
        - name: libxml2
          from: 2.12.7-1
          to: 2.12.7-2
          origin: Debian:13.2/stable
          changelog: unreachable
      services:
        - nginx.service
      update-command:
        upgrades: all
    tags: []
    pool: prod
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
    tags: []
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending:
      - name: openmediavault
        from: 8.5.6-1
        to: 8.5.7-1
      - name: libzstd1
        source: libzstd
        from: 1.5.7-1
        to: 1.5.7-2
        origin: Debian:13.2/stable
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
        for: 540000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 120000ms
        for: 1200000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 4860000ms
        for: 120000ms
  192.0.2.6:
    name: media
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: apparmor
        from: 4.1.0-1
        to: 4.1.0-2
        origin: Debian:13.2/stable
        requests-reboot: true
    services:
      - nginx.service
trigger: timer
approved: stored
config:
  drain: auto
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
      type:ct: shutdown
      tag:blue: shutdown
    patch:
      type:ct: &a1
        snapshot: keep
      type:vm:
        snapshot: true
      pool:prod: true
      pool:lab:
        snapshot: true
      tag:red:
        snapshot: false
      tag:blue: *a1
      guest100:
        update: update
  reboot_by: auto
  repair_dpkg: always
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
  windows:
    - sun 04:00-05:01
    - sun 05:15-05:49
    - daily 07:00-02:00
  time_zone: UTC
  timer: approved-plans
  hooks:
    nodes:
      for: nodes
      before: /usr/local/sbin/before-nodes
      after: /usr/local/sbin/after-nodes
      timeout_minutes: 20
      retry_minutes: 5
    guests:
      for: guests
      before: /usr/local/sbin/before-guests
      after: /usr/local/sbin/after-guests
do:
  - when: plan approved
    apt: repository-moves
    on:
      - pve1
      - pve2
      - pve3
    packages:
      - name: pve-manager
        to: 8.4.14+1
      - name: tzdata
        to: 2099a-1
    drops-older: true
  - when: plan approved
    apt: repository-moves
    on:
      - vm 100 (guest100)
    packages:
      - name: libxml2
        to: 2.12.7-2+1
      - name: tzdata
        to: 2099a-1
    drops-older: true
  - when: plan approved
    guest: 890
    appears-on: pve1
    memory: 512MiB
chance:
  kinds:
    - ceph rebalances
    - guest deleted
    - login
  every: 45000ms
  calls-fail: 0.02
  restarts-damage: true
  after:
    step:
      - power cycle
      - alertmanager down
      - guest repository moves
    warning:
      - cancel
      - alert
    pause:
      - timer
      - repository moves
    handover:
      - power cycle
  timer: true
  starts-over: false
  resumes-now: true
expect:
  run: finished
