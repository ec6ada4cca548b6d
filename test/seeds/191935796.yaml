# Seed 191935796
# nodes: pve1 (5 packages, OSDs 0 1), pve2 (5 packages, OSDs 2 3), pve3 (5 packages, OSDs 4 5), pve4 (5 packages, OSDs 6 7), pve5 (5 packages, OSDs 8 9); proxroll on pve5; Ceph: {"monitors":["pve3","pve4","pve5"],"managers":["pve5","pve2"],"mds":["pve1","pve5"],"outdated":["pve4","osd.9"],"checks":{"POOL_NO_REDUNDANCY":{"severity":"HEALTH_WARN"}}}
# guests: vm 200 on pve2 HA, vm 201 on pve2 stopped, vm 300 on pve3 HA, vm 301 on pve3 local, ct 400 on pve4 HA deaf, vm 401 on pve4, ct 402 on pve4 HA, vm 500 on pve5, vm 501 on pve5 HA
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"never","return_guests":true,"limits":{"moves_at_once":3,"moves_per_target":2,"memory_reserve_percent":0,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"301":"shutdown","all":"migrate"},"patch":{"200":{"name":"guest200","snapshot":false},"201":{"name":"guest201","snapshot":true},"401":{"name":"guest401","snapshot":false},"500":{"name":"guest500","snapshot":true}}},"new_kernel":"try","reboot_by":"quick","deactivate_proxlb":true,"on_repository_change":"continue","clean_up":"autoclean","harmless_ceph_checks":["POOL_NO_REDUNDANCY"],"machines":{"network":{"kind":"unifi","host":"192.0.2.1","key":{"env":"KEY"},"action":"restart","devices":{"74:ac:b9:00:00:01":"device0","74:ac:b9:00:00:02":"device1"}}},"hooks":{"nodes":{"for":"nodes","before":"/usr/local/sbin/before-nodes","after":"/usr/local/sbin/after-nodes"},"run":{"for":"run","before":"/usr/local/sbin/before-run","after":"/usr/local/sbin/after-run"},"machines":{"for":"machines","before":"/usr/local/sbin/before-machines","after":"/usr/local/sbin/after-machines"}}}
# drains pve1
# some of the other nodes already run Proxmox VE 9
# swarm: flapping, link, every 480 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve5
seed: 191935796
name: prod
ceph:
  monitors:
    - pve3
    - pve4
    - pve5
  managers:
    - pve5
    - pve2
  mds:
    - pve1
    - pve5
  outdated:
    - pve4
    - osd.9
  checks:
    POOL_NO_REDUNDANCY:
      severity: HEALTH_WARN
nodes:
  pve1:
    pve: 8
    memory: 32GiB
    osds:
      - 0
      - 1
    pending:
      - name: ceph-common
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-mon
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-mgr
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-osd
        from: 18.2.7-pve1
        to: 18.2.8-pve1
      - name: ceph-mds
        from: 18.2.7-pve1
        to: 18.2.8-pve1
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: lost
    proxlb: true
    unused:
      - libunused1
  pve2:
    pve: 9
    memory: 32GiB
    osds:
      - 2
      - 3
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
    unused:
      - libunused1
  pve3:
    pve: 9
    memory: 32GiB
    osds:
      - 4
      - 5
    esps:
      - 5C1A-93F0
    loader: grub
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
  pve4:
    pve: 9
    memory: 32GiB
    osds:
      - 6
      - 7
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: lost
    unused:
      - libunused1
  pve5:
    pve: 9
    memory: 32GiB
    osds:
      - 8
      - 9
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: lost
    unused:
      - libunused1
    files:
      /usr/local/sbin/before-nodes: |
        #!/bin/sh
        test -e /root/before-nodes || { touch /root/before-nodes; exit 1; }
      /usr/local/sbin/after-nodes: |
        #!/bin/sh
        test -e /root/after-nodes || { touch /root/after-nodes; exit 1; }
      /usr/local/sbin/before-run: |
        #!/bin/sh
        sleep 600 &
      /usr/local/sbin/after-run: |
        #!/bin/sh
        sleep 20
      /usr/local/sbin/before-machines: |
        #!/bin/sh
        true
      /usr/local/sbin/after-machines: |
        #!/bin/sh
        test -e /root/after-machines || { touch /root/after-machines; exit 1; }
guests:
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 1627598KiB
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
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
      services:
        - nginx.service
      failing:
        - nginx
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 5671792857
    on-boot: true
    status: stopped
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
    shutdown-time: 480000ms
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 2763596133
    on-boot: true
    status: running
    storage: local
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
    shutdown-time: never
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 3688210768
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
      loses-services:
        - nginx.service
    shutdown-time: 420000ms
  "402":
    kind: lxc
    name: guest402
    on: pve4
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 1GiB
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
    shutdown-time: 240000ms
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 4429497489
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      answers-after: 60000ms
    shutdown-time: 300000ms
controllers:
  192.0.2.1:
    devices:
      74:ac:b9:00:00:01:
        type: ugw
        name: net0
        model: C
        boot-time: 60000ms
      74:ac:b9:00:00:02:
        type: usw
        name: net1
        model: B
        uplink: 74:ac:b9:00:00:01
        newer: 7.2.120.16300
        boot-time: 360000ms
    cables:
      pve1:
        - 74:ac:b9:00:00:01
      pve2:
        - 74:ac:b9:00:00:02
      pve3:
        - 74:ac:b9:00:00:02
      pve4:
        - 74:ac:b9:00:00:01
      pve5:
        - 74:ac:b9:00:00:02
drain: pve1
config:
  drain: when-rebooting
  reboot: never
  return_guests: true
  limits:
    moves_at_once: 3
    moves_per_target: 2
    memory_reserve_percent: 0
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
      "301": shutdown
      all: migrate
    patch:
      "200":
        name: guest200
        snapshot: false
      "201":
        name: guest201
        snapshot: true
      "401":
        name: guest401
        snapshot: false
      "500":
        name: guest500
        snapshot: true
  new_kernel: try
  reboot_by: quick
  deactivate_proxlb: true
  on_repository_change: continue
  clean_up: autoclean
  harmless_ceph_checks:
    - POOL_NO_REDUNDANCY
  machines:
    network:
      kind: unifi
      host: 192.0.2.1
      key:
        env: KEY
      action: restart
      devices:
        74:ac:b9:00:00:01: device0
        74:ac:b9:00:00:02: device1
  hooks:
    nodes:
      for: nodes
      before: /usr/local/sbin/before-nodes
      after: /usr/local/sbin/after-nodes
    run:
      for: run
      before: /usr/local/sbin/before-run
      after: /usr/local/sbin/after-run
    machines:
      for: machines
      before: /usr/local/sbin/before-machines
      after: /usr/local/sbin/after-machines
do:
  - when: +1m after run drained
    node: pve1
    does: power-cycles
  - when: +300m after run drained
    person: undrains
    node: pve1
chance:
  kinds:
    - flapping
    - link
  every: 480000ms
  calls-fail: 0
expect:
  run: finished
