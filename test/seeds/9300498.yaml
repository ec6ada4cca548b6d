# Seed 9300498
# nodes: pve1 (nothing pending), pve2 (nothing pending), pve3 (nothing pending), pve4 (7 packages, a kernel); proxroll on pve4
# guests: ct 100 on pve1 HA, vm 300 on pve3 HA, ct 301 on pve3
# quorum: {"qdevice":{}}
# config: {"drain":"auto","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":2,"moves_per_target":3,"memory_reserve_percent":20,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"301":"shutdown","all":"migrate","type:ct":"shutdown","pool:lab":"shutdown","tag:red":"migrate","tag:blue":"shutdown"},"patch":{}},"machines":{"backup":{"kind":"pbs","vmid":100,"name":"guest100"},"pi":{"kind":"linux","host":"10.99.0.250"}},"new_kernel_series_days":60,"hooks":{"run":{"for":"run","before":"/usr/local/sbin/before-run","after":"/usr/local/sbin/after-run","timeout_minutes":20,"retry_minutes":5},"guests":{"for":"guests","before":"/usr/local/sbin/before-guests","after":"/usr/local/sbin/after-guests","only":["all"]},"nodes":{"for":"nodes","before":"/usr/local/sbin/before-nodes","after":"/usr/local/sbin/after-nodes"},"machines":{"for":"machines","before":"/usr/local/sbin/before-machines","after":"/usr/local/sbin/after-machines"}}}
# swarm: guest moved, kill, next boot, no fast restart, old kernel, slow boot, every 45 s; 2 % of the calls fail; after a step: cancel, long backup, client work, alert; after a warning: cancel, alert; after a pause: guest repository moves, version rejected
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 9300498
name: prod
quorum:
  qdevice: {}
routes:
  - through: 301
    to: qdevice
nodes:
  pve1:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    kernels:
      - 6.14.11-5-pve
  pve3:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface nic0 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports nic0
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
      - name: pve-container
        to: 6.0.18
        bytes: 170000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
    new-kernel: 6.17.4-2-pve
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
      /usr/local/sbin/before-run: |
        #!/bin/sh
        sleep 780
      /usr/local/sbin/after-run: |
        #!/bin/sh
        sleep 20
      /usr/local/sbin/before-guests: |
        #!/bin/sh
        sleep 600 &
      /usr/local/sbin/after-guests: |
        #!/bin/sh
        test -e /root/after-guests || { touch /root/after-guests; exit 1; }
      /usr/local/sbin/before-nodes: |
        #!/bin/sh
        sleep 780
      /usr/local/sbin/after-nodes: |
        #!/bin/sh
        true
      /usr/local/sbin/before-machines: |
        #!/bin/sh
        sleep 600 &
      /usr/local/sbin/after-machines: |
        #!/bin/sh
        sleep 780
    held:
      - pve-manager
    new-series: 7.0.14-30-pve
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 13833300789
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      product: pbs
      pending: []
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 840000ms
          for: 660000ms
        - task: backup
          of: tank:vm/105
          after: 2220000ms
          for: 1020000ms
    tags: []
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 2136505218
    on-boot: true
    status: running
    ha: {}
    tags:
      - blue
    pool: lab
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 3749938946
    on-boot: true
    status: running
    tags: []
    pool: prod
storages:
  nightly:
    type: pbs
    server: 10.98.0.100
machines:
  10.99.0.250:
    name: pi
    pending:
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - nginx.service
config:
  drain: auto
  reboot: when-needed
  return_guests: false
  limits:
    moves_at_once: 2
    moves_per_target: 3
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
      "301": shutdown
      all: migrate
      type:ct: shutdown
      pool:lab: shutdown
      tag:red: migrate
      tag:blue: shutdown
    patch: {}
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 100
      name: guest100
    pi:
      kind: linux
      host: 10.99.0.250
  new_kernel_series_days: 60
  hooks:
    run:
      for: run
      before: /usr/local/sbin/before-run
      after: /usr/local/sbin/after-run
      timeout_minutes: 20
      retry_minutes: 5
    guests:
      for: guests
      before: /usr/local/sbin/before-guests
      after: /usr/local/sbin/after-guests
      only:
        - all
    nodes:
      for: nodes
      before: /usr/local/sbin/before-nodes
      after: /usr/local/sbin/after-nodes
    machines:
      for: machines
      before: /usr/local/sbin/before-machines
      after: /usr/local/sbin/after-machines
chance:
  kinds:
    - guest moved
    - kill
    - next boot
    - no fast restart
    - old kernel
    - slow boot
  every: 45000ms
  calls-fail: 0.02
  after:
    step:
      - cancel
      - long backup
      - client work
      - alert
    warning:
      - cancel
      - alert
    pause:
      - guest repository moves
      - version rejected
  timer: true
  starts-over: true
expect:
  run: finished
