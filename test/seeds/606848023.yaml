# Seed 606848023
# nodes: pve1 (4 packages, a kernel), pve2 (3 packages, a kernel), pve3 (nothing pending), pve4 (1 packages, a kernel); proxroll on pve4
# guests: ct 100 on pve1, vm 101 on pve1, ct 102 on pve1, vm 200 on pve2, ct 201 on pve2, vm 400 on pve4 stopped, vm 401 on pve4 HA, ct 402 on pve4 local
# quorum: {"qdevice":{}}
# config: {"drain":"always","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":2,"extra_moves":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"402":"leave","all":"migrate","tag:odd":"restart"},"patch":{"200":{"name":"guest200"},"401":{"reboot":"always","name":"guest401","upgrade":"command","update":"update"}}},"nodes":{"pve2":{"patch":false}},"allow_removals":["libold*"],"clean_up":"autoremove","attempts":{"refresh":4,"fetch":3,"guest":2,"upgrade":1,"reboot":1,"other":4}}
# started by an operator with the plan that was shown
# swarm: hold, person, service, every 1800 s; 0 % of the calls fail; pools misbehave; after a step: power cycle, long backup, client work, alert, alertmanager down, guest repository moves, manual shutdown, patched node gets worse; after a warning: pause, alert; after a pause: repository moves; after a handover: kill
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 606848023
name: prod
kernel-noise: true
quorum:
  qdevice: {}
max-workers: 3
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
    new-kernel: 6.8.12-18-pve
    installed:
      libold1: 1.0-1
    removals:
      - libold1
    unused:
      - libunused1
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    redundant-storage:
      - multipath
    resync-time: 240000ms
  pve2:
    pve: 8
    memory: 128GiB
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
    unused:
      - libunused1
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    redundant-storage:
      - multipath
    resync-time: 720000ms
  pve3:
    pve: 8
    memory: 128GiB
    osds: []
    pending: []
    unused:
      - libunused1
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    redundant-storage:
      - multipath
    resync-time: 240000ms
  pve4:
    pve: 8
    memory: 128GiB
    osds: []
    pending:
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
    new-kernel: 6.8.12-18-pve
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    redundant-storage:
      - multipath
    resync-time: 720000ms
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 2752526496
    on-boot: true
    status: running
    tags:
      - odd
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 10444813685
    on-boot: true
    status: running
    tags:
      - odd
  "102":
    kind: lxc
    name: guest102
    on: pve1
    memory: 3476191064
    on-boot: true
    status: running
    tags:
      - odd
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 17782423365
    on-boot: true
    status: running
    tags:
      - odd
    config:
      agent: "1"
    inside:
      address: 10.97.0.53
      pending: []
      services:
        - unbound.service
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 19493732170
    on-boot: true
    status: running
    tags:
      - odd
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 5809655612
    on-boot: true
    status: stopped
    tags:
      - odd
    config:
      agent: "1"
    inside:
      answers-after: 300000ms
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 14271797208
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      address: 10.97.0.54
      pending: []
      services:
        - unbound.service
      system: arch
      update-command:
        requests-reboot: true
  "402":
    kind: lxc
    name: guest402
    on: pve4
    memory: 9784765166
    on-boot: true
    status: running
    storage: local
approved: shown
config:
  drain: always
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 2
    extra_moves: 2
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "402": leave
      all: migrate
      tag:odd: restart
    patch:
      "200":
        name: guest200
      "401":
        reboot: always
        name: guest401
        upgrade: command
        update: update
  nodes:
    pve2:
      patch: false
  allow_removals:
    - libold*
  clean_up: autoremove
  attempts:
    refresh: 4
    fetch: 3
    guest: 2
    upgrade: 1
    reboot: 1
    other: 4
chance:
  kinds:
    - hold
    - person
    - service
  every: 1800000ms
  calls-fail: 0
  takes-rollbacks: true
  pools-misbehave: true
  after:
    step:
      - power cycle
      - long backup
      - client work
      - alert
      - alertmanager down
      - guest repository moves
      - manual shutdown
      - patched node gets worse
    warning:
      - pause
      - alert
    pause:
      - repository moves
    handover:
      - kill
  timer: true
  starts-over: false
  accepts-plans: true
expect:
  run: finished
