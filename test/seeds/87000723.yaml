# Seed 87000723
# nodes: pve1 (nothing pending), pve2 (nothing pending), pve3 (9 packages, a kernel); proxroll on pve1
# guests: vm 200 on pve2, ct 300 on pve3 HA
# quorum: {}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2,"extra_moves":1,"guests_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"200":"shutdown","300":"shutdown","all":"migrate","tag:odd":"restart"},"patch":{},"canaries":{"300":"guest300"}},"on_repository_change":"continue","machines":{"files":{"kind":"omv","vmid":300,"name":"guest300"}},"nodes":{"pve2":{"upgrade":"security"}},"timer":"approved-plans"}
# started by an operator with the plan that was shown
# swarm: disk full, guest appears, guest deleted, hang, login, person, every 1800 s; 0 % of the calls fail; away for 3 h after a snapshot; after a step: ceph rebalances, long backup, client work, alert, guest repository moves; after a warning: alert, client work; after a pause: repository moves; after a handover: cancel
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 87000723
name: prod
nodes:
  pve1:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
  pve2:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
  pve3:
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
guests:
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 23130673248
    on-boot: true
    status: running
    storage: nas
    shutdown-time: 360000ms
    tags:
      - red
    pool: lab
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 23876842997
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      product: omv
      pending:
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
        - smbd.service
      settings: []
      changes-settings:
        - samba
      work:
        - writer: alice
          of: /srv/data/report.odt
          after: 720000ms
          for: 1140000ms
        - writer: alice
          of: /srv/data/report.odt
          after: 540000ms
          for: 240000ms
        - writer: alice
          of: /srv/data/report.odt
          after: 0ms
          for: 840000ms
    tags:
      - red
      - blue
storages:
  nas:
    type: truenasplugin
    shared: true
    served-by: 300
approved: shown
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 2
    extra_moves: 1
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
      all: migrate
      tag:odd: restart
    patch: {}
    canaries:
      "300": guest300
  on_repository_change: continue
  machines:
    files:
      snapshot: false
      kind: omv
      vmid: 300
      name: guest300
  nodes:
    pve2:
      upgrade: security
  timer: approved-plans
chance:
  kinds:
    - disk full
    - guest appears
    - guest deleted
    - hang
    - login
    - person
  every: 1800000ms
  calls-fail: 0
  rolls-back: kernel-in-next-turn
  absence: 10800000ms
  after:
    step:
      - ceph rebalances
      - long backup
      - client work
      - alert
      - guest repository moves
    warning:
      - alert
      - client work
    pause:
      - repository moves
    handover:
      - cancel
  timer: true
  starts-over: true
  resumes-now: true
expect:
  run: finished
