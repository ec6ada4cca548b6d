# Seed 1000500110
# nodes: pve1 (nothing pending), pve2 (nothing pending), pve3 (5 packages), pve4 (5 packages, a kernel), pve5 (nothing pending); proxroll on pve4
# guests: vm 100 on pve1, ct 200 on pve2 HA, vm 300 on pve3, ct 400 on pve4
# quorum: {}
# config: {"drain":"auto","reboot":"always","return_guests":true,"limits":{"moves_at_once":1,"moves_per_target":1,"memory_reserve_percent":5,"failed_nodes":1,"guests_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"300":"shutdown","400":"shutdown","all":"restart","tag:odd":"restart"},"patch":{"300":{"name":"guest300","snapshot":true},"400":{"name":"guest400","snapshot":true}}},"new_kernel":"try-or-block","upgrade":"security","on_repository_change":"continue","clean_up":"autoclean","attempts":{"refresh":1,"fetch":1,"guest":3,"upgrade":3,"reboot":3,"other":1},"windows":["sat 22:00-05:32","sun 06:15-07:06","daily 08:00-03:00"],"time_zone":"Europe/Berlin","nodes":{"pve3":{"receive_guests":false},"pve4":{"upgrade":"full"}},"timer":"approved-plans"}
# swarm: apt lock, boots without a link, flapping, guest refuses, storage, every 1800 s; 0 % of the calls fail; snapshots fail; restarts do damage; after a step: long backup, alert, guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 1000500110
name: prod
nodes:
  pve1:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    unused:
      - libunused1
  pve2:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    grub-on: /dev/sda2
  pve3:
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
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: pve-qemu-kvm
        to: 10.1.2-4
        bytes: 32000000
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    grub-on: /dev/sda2
  pve4:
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
      - name: pve-container
        to: 6.0.18
        bytes: 170000
      - name: pve-manager
        to: 9.1.2
        bytes: 4500000
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    read-only-firmware: true
    unused:
      - libunused1
  pve5:
    pve: 9
    memory: 64GiB
    osds: []
    pending: []
    grub-on: /dev/sda2
    unused:
      - libunused1
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 4283840085
    on-boot: true
    status: running
    tags:
      - odd
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 12797870400
    on-boot: true
    status: running
    ha: {}
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1963360709
    on-boot: true
    status: running
    tags:
      - odd
    config:
      agent: "1"
    inside:
      pending:
        - name: nginx
          from: 1.26.3-3
          to: 1.26.3-3+deb13u1
        - name: linux-image-6.12.57+deb13-amd64
          to: 6.12.57-1
      services:
        - nginx.service
        - unbound.service
    storage: nas
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 8417846618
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
    storage: nas
storages:
  nas:
    type: nfs
    served-by: 200
config:
  drain: auto
  reboot: always
  return_guests: true
  limits:
    moves_at_once: 1
    moves_per_target: 1
    memory_reserve_percent: 5
    failed_nodes: 1
    guests_at_once: 2
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "300": shutdown
      "400": shutdown
      all: restart
      tag:odd: restart
    patch:
      "300":
        name: guest300
        snapshot: true
      "400":
        name: guest400
        snapshot: true
  new_kernel: try-or-block
  upgrade: security
  on_repository_change: continue
  clean_up: autoclean
  attempts:
    refresh: 1
    fetch: 1
    guest: 3
    upgrade: 3
    reboot: 3
    other: 1
  windows:
    - sat 22:00-05:32
    - sun 06:15-07:06
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  nodes:
    pve3:
      receive_guests: false
    pve4:
      upgrade: full
  timer: approved-plans
chance:
  kinds:
    - apt lock
    - boots without a link
    - flapping
    - guest refuses
    - storage
  every: 1800000ms
  calls-fail: 0
  snapshots-fail: true
  restarts-damage: true
  after:
    step:
      - long backup
      - alert
      - guest repository moves
    warning: []
    pause: []
  timer: true
  starts-over: true
  resumes-now: true
expect:
  run: finished
