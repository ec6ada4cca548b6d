# Seed 9100582
# nodes: pve1 (7 packages, a kernel), pve2 (9 packages), pve3 (8 packages), pve4 (nothing pending); proxroll on pve1
# guests: vm 100 on pve1, vm 200 on pve2, ct 201 on pve2 HA, vm 202 on pve2 HA, vm 300 on pve3 HA, vm 301 on pve3 stopped HA, vm 302 on pve3
# quorum: {"qdevice":{}}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"restart","tag:odd":"shutdown"},"patch":{"100":{"name":"guest100","snapshot":true},"200":{"name":"guest200","snapshot":true},"201":{"name":"guest201","snapshot":true},"202":{"name":"guest202","snapshot":true},"300":{"name":"guest300","snapshot":true},"301":{"name":"guest301","snapshot":true},"302":{"name":"guest302","snapshot":true}}},"reboot_by":"soft","kernel_errors":"pause","deactivate_rebalance":true,"on_repository_change":"continue","machines":{"pi":{"kind":"linux","host":"10.99.0.250"}},"attempts":{"refresh":1,"fetch":3,"guest":3,"upgrade":4,"reboot":2,"other":3},"backups":{"newest":"3d"},"timer":"approved-plans"}
# started by the timer, with an approval
# swarm: archives locked, ceph rebalances, slow boot, torn, every 120 s; 0 % of the calls fail; snapshots fail; after a step: power cycle, long backup, alert; after a pause: repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 9100582
name: prod
quorum:
  qdevice: {}
crs: ha=dynamic,ha-auto-rebalance=1
nodes:
  pve1:
    pve: 9
    memory: 32GiB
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
    new-kernel: 6.17.4-2-pve
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    quick-boots: lost
    kernels:
      - 6.14.11-5-pve
  pve2:
    pve: 9
    memory: 32GiB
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
  pve3:
    pve: 9
    memory: 32GiB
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
    installed:
      kexec-tools: 1:2.0.29
    zfs: healthy
    installed-after-boot:
      - libc6
  pve4:
    pve: 9
    memory: 32GiB
    osds: []
    pending: []
    installed:
      kexec-tools: 1:2.0.29
    zfs: absent
    quick-boots: earned
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 3483812304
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
        - unbound.service
      failing:
        - nginx
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 2444654707
    on-boot: true
    status: running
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
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 3484363351
    on-boot: true
    status: running
    ha: {}
    tags:
      - odd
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
      failing:
        - nginx
      loses-services:
        - nginx.service
  "202":
    kind: qemu
    name: guest202
    on: pve2
    memory: 3130745563
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      pending: []
      services:
        - nginx.service
        - unbound.service
      failing:
        - nginx
      hangs-once-upgraded: true
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 3559035443
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      pending: []
      services:
        - nginx.service
      hangs-once-upgraded: true
  "301":
    kind: qemu
    name: guest301
    on: pve3
    memory: 1GiB
    on-boot: true
    status: stopped
    ha: {}
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
      services:
        - nginx.service
  "302":
    kind: qemu
    name: guest302
    on: pve3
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
      failing:
        - nginx
      hangs-once-upgraded: true
machines:
  10.99.0.250:
    name: pi
    pending: []
    services:
      - nginx.service
      - unbound.service
trigger: timer
approved: stored
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 1
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      all: restart
      tag:odd: shutdown
    patch:
      "100":
        name: guest100
        snapshot: true
      "200":
        name: guest200
        snapshot: true
      "201":
        name: guest201
        snapshot: true
      "202":
        name: guest202
        snapshot: true
      "300":
        name: guest300
        snapshot: true
      "301":
        name: guest301
        snapshot: true
      "302":
        name: guest302
        snapshot: true
  reboot_by: soft
  kernel_errors: pause
  deactivate_rebalance: true
  on_repository_change: continue
  machines:
    pi:
      kind: linux
      host: 10.99.0.250
  attempts:
    refresh: 1
    fetch: 3
    guest: 3
    upgrade: 4
    reboot: 2
    other: 3
  backups:
    newest: 3d
  timer: approved-plans
chance:
  kinds:
    - archives locked
    - ceph rebalances
    - slow boot
    - torn
  every: 120000ms
  calls-fail: 0
  snapshots-fail: true
  after:
    step:
      - power cycle
      - long backup
      - alert
    warning: []
    pause:
      - repository moves
  timer: true
  starts-over: true
  accepts-plans: true
  resumes-now: true
  edits: guest-hook
expect:
  run: finished
