# Seed 82102093
# nodes: pve1 (11 packages, a kernel), pve2 (12 packages, a kernel); proxroll on pve2
# guests: vm 100 on pve1 stopped deaf, vm 101 on pve1 deaf, vm 102 on pve1
# quorum: {"qdevice":{}}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"101":"shutdown","102":"block","all":"migrate"},"patch":{}},"upgrade":"security","upgrade_also":["pve-*","proxmox-*"],"on_repository_change":"continue","machines":{"backup":{"kind":"pbs","vmid":102,"name":"guest102"},"pi":{"kind":"linux","host":"10.99.0.250"}},"windows":["sun 04:00-04:34","sun 05:15-05:49","daily 07:00-02:00"],"time_zone":"UTC","alertmanager":{"server":"http://192.0.2.9:9093","wait_for":["DiskFailing"]},"after_first_node":"wait-for-new-kernel","nodes":{"pve1":{"reboot":"never","upgrade":"full"}}}
# swarm: apt lock, guest moved, login, no fast restart, every 45 s; 0 % of the calls fail; snapshots fail; after a step: client work, alertmanager down, repository moves, guest repository moves, patched node gets worse; after a warning: client work; after a pause: repository moves, guest repository moves; after a handover: kill, power cycle
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 82102093
name: prod
quorum:
  qdevice: {}
alertmanager: 192.0.2.9:9093
routes:
  - through: 101
    to: qdevice
    hidden: true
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
      - name: libpve-common-perl
        to: 9.1.1
        bytes: 180000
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
    kernels:
      - 6.14.11-5-pve
    storage-room:
      thin:
        total: 150GiB
        free: 1100MiB
    thin-metadata-percent:
      thin: 99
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
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
    storage-room:
      thin:
        total: 150GiB
        free: 1MiB
    thin-metadata-percent:
      thin: 99
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 4235129002
    on-boot: true
    status: stopped
    shutdown-time: never
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 7205793205
    on-boot: true
    status: running
    shutdown-time: never
    config:
      uid: uuuuuuuuuuuuuuuuu101
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 1963379568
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
        usb: ""
      work: []
storages:
  nightly:
    type: pbs
    server: 10.98.0.102
  thin:
    type: lvmthin
    content: images,rootdir
machines:
  10.99.0.250:
    name: pi
    pending:
      - name: nginx
        from: 1.26.3-3
        to: 1.26.3-3+deb13u1
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - nginx.service
      - unbound.service
config:
  drain: when-rebooting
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
      "101": shutdown
      "102": block
      all: migrate
    patch: {}
  upgrade: security
  upgrade_also:
    - pve-*
    - proxmox-*
  on_repository_change: continue
  machines:
    backup:
      snapshot: false
      kind: pbs
      vmid: 102
      name: guest102
    pi:
      kind: linux
      host: 10.99.0.250
  windows:
    - sun 04:00-04:34
    - sun 05:15-05:49
    - daily 07:00-02:00
  time_zone: UTC
  alertmanager:
    server: http://192.0.2.9:9093
    wait_for:
      - DiskFailing
  after_first_node: wait-for-new-kernel
  nodes:
    pve1:
      reboot: never
      upgrade: full
chance:
  kinds:
    - apt lock
    - guest moved
    - login
    - no fast restart
  every: 45000ms
  calls-fail: 0
  snapshots-fail: true
  after:
    step:
      - client work
      - alertmanager down
      - repository moves
      - guest repository moves
      - patched node gets worse
    warning:
      - client work
    pause:
      - repository moves
      - guest repository moves
    handover:
      - kill
      - power cycle
  timer: true
  starts-over: true
  accepts-plans: true
expect:
  run: finished
