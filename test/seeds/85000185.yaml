# Seed 85000185
# nodes: pve1 (nothing pending), pve2 (nothing pending), pve3 (nothing pending), pve4 (nothing pending), pve5 (10 packages, a kernel), pve6 (8 packages); proxroll on pve5
# guests: ct 200 on pve2, ct 300 on pve3, vm 301 on pve3, ct 302 on pve3, vm 500 on pve5 HA, vm 501 on pve5, ct 502 on pve5, vm 600 on pve6 deaf, vm 601 on pve6, vm 602 on pve6
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":1,"moves_per_target":1,"memory_reserve_percent":5,"failed_nodes":2,"guests_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"200":"shutdown","300":"shutdown","302":"shutdown","502":"shutdown","all":"migrate"},"patch":{"all":true,"tag:frozen":"never"}},"new_kernel":"try","reboot_by":"auto","upgrade":"security","machines":{"backup":{"kind":"pbs","vmid":500,"name":"guest500","snapshot":true}},"attempts":{"refresh":1,"fetch":1,"guest":1,"upgrade":1,"reboot":4,"other":1},"vm_memory":"used","backups":{"newest":"3d"},"timer":"approved-plans"}
# started by an operator with the plan that was shown
# swarm: backup, hang, kill, link, power cycle, service, every 45 s; 0 % of the calls fail; after a step: long backup, client work, alert, version rejected; after a warning: alert; after a pause: timer, repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve5
seed: 85000185
name: prod
nodes:
  pve1:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
    files:
      /etc/fstab: |
        //10.98.0.200/films /srv/films cifs noauto,x-systemd.automount 0 0
  pve2:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
    files:
      /etc/fstab: |
        //10.98.0.200/films /srv/films cifs noauto,x-systemd.automount 0 0
  pve3:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
    files:
      /etc/fstab: |
        //10.98.0.200/films /srv/films cifs noauto,x-systemd.automount 0 0
  pve4:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: earned
    files:
      /etc/fstab: |
        //10.98.0.200/films /srv/films cifs noauto,x-systemd.automount 0 0
  pve5:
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
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    files:
      /etc/fstab: |
        //10.98.0.200/films /srv/films cifs noauto,x-systemd.automount 0 0
  pve6:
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
    held:
      - openssh-server
    files:
      /etc/fstab: |
        //10.98.0.200/films /srv/films cifs noauto,x-systemd.automount 0 0
guests:
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 10666797216
    on-boot: true
    status: running
    shutdown-time: 360000ms
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 12600033934
    on-boot: true
    status: running
    shutdown-time: 240000ms
    config:
      mp0: /srv/films/new,mp=/data
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 7910521532
    on-boot: true
    status: running
  "302":
    kind: lxc
    name: guest302
    on: pve3
    memory: 5657545600
    on-boot: true
    status: running
    config:
      mp0: /srv/films/new,mp=/data
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 2662740540
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      product: pbs
      pending:
        - name: proxmox-backup-server
          from: 4.0.20-1
          to: 4.1.0-1
        - name: proxmox-kernel-6.17.4-1-pve-signed
          to: 6.17.4-1
      services:
        - proxmox-backup.service
        - proxmox-backup-proxy.service
      stores:
        tank: ""
        usb: ""
      work:
        - task: backup
          of: tank:vm/105
          after: 3180000ms
          for: 240000ms
      hangs-once-upgraded: true
  "501":
    kind: qemu
    name: guest501
    on: pve5
    memory: 11471922496
    on-boot: true
    status: running
  "502":
    kind: lxc
    name: guest502
    on: pve5
    memory: 8616410104
    on-boot: true
    status: running
    config:
      agent: "1"
      mp0: /srv/films/new,mp=/data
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
    tags:
      - patch
  "600":
    kind: qemu
    name: guest600
    on: pve6
    memory: 6033067683
    on-boot: true
    status: running
    shutdown-time: never
  "601":
    kind: qemu
    name: guest601
    on: pve6
    memory: 7056094624
    on-boot: true
    status: running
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
      failing:
        - nginx
    tags:
      - patch
  "602":
    kind: qemu
    name: guest602
    on: pve6
    memory: 7256320632
    on-boot: true
    status: running
storages:
  nightly:
    type: pbs
    server: 10.98.1.244
approved: shown
config:
  drain: auto
  reboot: when-needed
  return_guests: false
  limits:
    moves_at_once: 1
    moves_per_target: 1
    memory_reserve_percent: 5
    failed_nodes: 2
    guests_at_once: 1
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
      "302": shutdown
      "502": shutdown
      all: migrate
    patch:
      all: true
      tag:frozen: never
  new_kernel: try
  reboot_by: auto
  upgrade: security
  machines:
    backup:
      kind: pbs
      vmid: 500
      name: guest500
      snapshot: true
  attempts:
    refresh: 1
    fetch: 1
    guest: 1
    upgrade: 1
    reboot: 4
    other: 1
  vm_memory: used
  backups:
    newest: 3d
  timer: approved-plans
chance:
  kinds:
    - backup
    - hang
    - kill
    - link
    - power cycle
    - service
  every: 45000ms
  calls-fail: 0
  after:
    step:
      - long backup
      - client work
      - alert
      - version rejected
    warning:
      - alert
    pause:
      - timer
      - repository moves
    handover: []
  timer: true
  starts-over: true
expect:
  run: finished
