# Seed 16402163
# nodes: pve1 (4 packages), pve2 (4 packages), pve3 (nothing pending); proxroll on pve2
# guests: vm 100 on pve1, ct 101 on pve1, vm 102 on pve1 stopped deaf
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"moves_per_target":4,"memory_reserve_percent":5,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate","type:ct":"shutdown"},"patch":{},"canaries":{"100":"guest100","102":"guest102"}},"new_kernel":"try-or-block","machines":{"backup":{"kind":"pbs","vmid":101,"name":"guest101"}},"attempts":{"refresh":1,"fetch":4,"guest":2,"upgrade":1,"reboot":1,"other":4},"alertmanager":{"server":"http://192.0.2.9:9093","wait_for":["DiskFailing"]},"nodes":{"pve3":{"reboot":"never"}},"hooks":{"run":{"for":"run","before":"/usr/local/sbin/before-run","after":"/usr/local/sbin/after-run"},"nodes":{"for":"nodes","before":"/usr/local/sbin/before-nodes","after":"/usr/local/sbin/after-nodes","timeout_minutes":20,"retry_minutes":5},"machines":{"for":"machines","before":"/usr/local/sbin/before-machines","after":"/usr/local/sbin/after-machines"},"guests":{"for":"guests","before":"/usr/local/sbin/before-guests","after":"/usr/local/sbin/after-guests","only":["all","tag:odd","tag:patch"]}}}
# started by an operator with the plan that was shown
# swarm: flapping, guest lock, guest moved, kernel error, power off, service, every 480 s; 0 % of the calls fail; away for 3 h after a snapshot; after a step: ceph rebalances; after a warning: pause, alert; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 16402163
name: prod
alertmanager: 192.0.2.9:9093
nodes:
  pve1:
    pve: 8
    memory: 128GiB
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
    corosync-links: 2
  pve2:
    pve: 8
    memory: 128GiB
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
    corosync-links: 2
    files:
      /usr/local/sbin/before-run: |
        #!/bin/sh
        test -e /root/before-run || { touch /root/before-run; exit 1; }
      /usr/local/sbin/after-run: |
        #!/bin/sh
        sleep 600 &
      /usr/local/sbin/before-nodes: |
        #!/bin/sh
        sleep 780
      /usr/local/sbin/after-nodes: |
        #!/bin/sh
        sleep 780
      /usr/local/sbin/before-machines: |
        #!/bin/sh
        true
      /usr/local/sbin/after-machines: |
        #!/bin/sh
        test -e /root/after-machines || { touch /root/after-machines; exit 1; }
      /usr/local/sbin/before-guests: |
        #!/bin/sh
        test -e /root/before-guests || { touch /root/before-guests; exit 1; }
      /usr/local/sbin/after-guests: |
        #!/bin/sh
        test -e /root/after-guests || { touch /root/after-guests; exit 75; }
  pve3:
    pve: 8
    memory: 128GiB
    osds: []
    pending: []
    grub-on: /dev/sda2
    corosync-links: 2
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 2552924291
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      answers-after: 60000ms
    tags:
      - red
  "101":
    kind: lxc
    name: guest101
    on: pve1
    memory: 9868702094
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: proxmox-backup-server
          from: 4.0.20-1
          to: 4.1.0-1
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: type=read-only,message=disk is away
      work: []
    tags:
      - blue
    pool: lab
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 8634098698
    on-boot: true
    status: stopped
    shutdown-time: never
    config:
      agent: "1"
    inside:
      answers-after: 120000ms
    tags:
      - red
    pool: prod
storages:
  nightly:
    type: pbs
    server: 10.98.0.101
approved: shown
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    moves_per_target: 4
    memory_reserve_percent: 5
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
      all: migrate
      type:ct: shutdown
    patch: {}
    canaries:
      "100": guest100
      "102": guest102
  new_kernel: try-or-block
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 101
      name: guest101
  attempts:
    refresh: 1
    fetch: 4
    guest: 2
    upgrade: 1
    reboot: 1
    other: 4
  alertmanager:
    server: http://192.0.2.9:9093
    wait_for:
      - DiskFailing
  nodes:
    pve3:
      reboot: never
  hooks:
    run:
      for: run
      before: /usr/local/sbin/before-run
      after: /usr/local/sbin/after-run
    nodes:
      for: nodes
      before: /usr/local/sbin/before-nodes
      after: /usr/local/sbin/after-nodes
      timeout_minutes: 20
      retry_minutes: 5
    machines:
      for: machines
      before: /usr/local/sbin/before-machines
      after: /usr/local/sbin/after-machines
    guests:
      for: guests
      before: /usr/local/sbin/before-guests
      after: /usr/local/sbin/after-guests
      only:
        - all
        - tag:odd
        - tag:patch
chance:
  kinds:
    - flapping
    - guest lock
    - guest moved
    - kernel error
    - power off
    - service
  every: 480000ms
  calls-fail: 0
  rolls-back: kernel
  absence: 10800000ms
  after:
    step:
      - ceph rebalances
    warning:
      - pause
      - alert
    pause:
      - repository moves
  timer: true
  starts-over: false
  resumes-now: true
expect:
  run: finished
