# Seed 83000205
# nodes: pve1 (5 packages, OSDs 0 1), pve2 (8 packages, a kernel, OSDs 2 3), pve3 (5 packages, OSDs 4 5); proxroll on pve1; Ceph: {"managers":["pve2","pve1"],"crushNames":{"pve1":"oldname"},"rebalancingMs":780000}
# guests: vm 200 on pve2, vm 201 on pve2, vm 300 on pve3 local, ct 301 on pve3 HA, vm 302 on pve3 HA
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"200":"shutdown","300":"shutdown","301":"shutdown","all":"migrate"}},"new_kernel":"try-or-block","reboot_by":"auto","kernel_errors":"pause","on_repository_change":"continue","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"}},"storage_servers":{"nas":"10.98.1.44"},"attempts":{"refresh":4,"fetch":3,"guest":2,"upgrade":4,"reboot":2,"other":2},"new_kernel_series_days":0,"timer":"approved-plans"}
# started by an operator with the plan that was shown
# swarm: guest moved, link, new kernel hangs, old kernel, torn, every 120 s; 2 % of the calls fail; away for 1 h after a snapshot; snapshots fail; after a step: ceph rebalances, client work, alert, version rejected, manual shutdown; after a warning: client work; after a pause: repository moves, guest repository moves; after a handover: cancel, pause
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 83000205
name: prod
ceph:
  managers:
    - pve2
    - pve1
  crush-names:
    pve1: oldname
  rebalancing-time: 780000ms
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: lost
  pve2:
    pve: 8
    memory: 32GiB
    osds:
      - 2
      - 3
    pending:
      - name: libpve-common-perl
        to: 8.3.8
        bytes: 180000
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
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
    new-kernel: 6.8.12-18-pve
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: lost
    new-series: 6.14.8-2-pve
  pve3:
    pve: 8
    memory: 32GiB
    osds:
      - 4
      - 5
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
    zfs: absent
    quick-boots: earned
guests:
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 4629106402
    on-boot: true
    status: running
    storage: nas
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 4325379346
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      answers-after: 60000ms
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 2166543198
    on-boot: true
    status: running
    storage: local
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 1242911987
    on-boot: true
    status: running
    ha: {}
    storage: nas
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 1GiB
    on-boot: true
    status: running
    ha: {}
storages:
  nas:
    type: custom
    shared: true
    served-by: 300
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending: []
    services:
      - smbd.service
    settings: []
    changes-settings:
      - samba
    work:
      - writer: alice
        of: /srv/data/report.odt
        after: 420000ms
        for: 420000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 360000ms
        for: 660000ms
      - writer: alice
        of: /srv/data/report.odt
        after: 420000ms
        for: 780000ms
  192.0.2.6:
    name: media
    pending:
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
    services:
      - nginx.service
      - unbound.service
approved: shown
config:
  drain: when-rebooting
  reboot: when-needed
  return_guests: false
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
      "200": shutdown
      "300": shutdown
      "301": shutdown
      all: migrate
  new_kernel: try-or-block
  reboot_by: auto
  kernel_errors: pause
  on_repository_change: continue
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
  storage_servers:
    nas: 10.98.1.44
  attempts:
    refresh: 4
    fetch: 3
    guest: 2
    upgrade: 4
    reboot: 2
    other: 2
  new_kernel_series_days: 0
  timer: approved-plans
chance:
  kinds:
    - guest moved
    - link
    - new kernel hangs
    - old kernel
    - torn
  every: 120000ms
  calls-fail: 0.02
  snapshots-fail: true
  rolls-back: package
  absence: 3600000ms
  after:
    step:
      - ceph rebalances
      - client work
      - alert
      - version rejected
      - manual shutdown
    warning:
      - client work
    pause:
      - repository moves
      - guest repository moves
    handover:
      - cancel
      - pause
  timer: true
  starts-over: false
  edits: guest-policy
expect:
  run: finished
