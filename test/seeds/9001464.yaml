# Seed 9001464
# nodes: pve1 (3 packages); proxroll on pve1
# guests: vm 100 on pve1 local, vm 101 on pve1 stopped local, vm 102 on pve1 local
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","101":"shutdown","102":"shutdown","all":"shutdown"},"patch":{"100":{"name":"guest100"},"101":{"name":"guest101","snapshot":false},"102":{"name":"guest102"}}},"upgrade":"security","on_repository_change":"continue","clean_up":"none","attempts":{"refresh":1,"fetch":3,"guest":2,"upgrade":4,"reboot":4,"other":1},"windows":["sun 04:00-04:33","sun 05:15-05:49","daily 07:00-02:00"],"time_zone":"UTC","hold_paths":["/etc/proxroll/hold","/run/leave-me-alone"],"timer":"approved-plans"}
# swarm: boots without a link, clock, guest appears, guest moved, hold, kill, person, power cycle, repository moves, every 45 s; 0 % of the calls fail; away for 8 h after a snapshot; after a step: power cycle, client work, alert, alertmanager down, guest started, guest stopped, guest repository moves; after a warning: pause, client work
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 9001464
name: prod
nodes:
  pve1:
    pve: 8
    memory: 32GiB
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
    unused:
      - libunused1
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
    installed-after-boot:
      - libc6
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 1711545083
    on-boot: true
    status: running
    storage: local
    config:
      agent: "1"
    inside:
      address: 10.97.0.54
      pending: []
      services:
        - unbound.service
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 3717382808
    on-boot: true
    status: stopped
    storage: local
    config:
      agent: "1"
    inside:
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
      services:
        - nginx.service
    shutdown-time: 420000ms
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 2036733107
    on-boot: true
    status: running
    storage: local
    config:
      agent: "1"
    inside:
      address: 10.97.0.53
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
      services:
        - unbound.service
    shutdown-time: 420000ms
config:
  drain: when-rebooting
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
      "100": shutdown
      "101": shutdown
      "102": shutdown
      all: shutdown
    patch:
      "100":
        snapshot: false
        name: guest100
      "101":
        name: guest101
        snapshot: false
      "102":
        snapshot: false
        name: guest102
  upgrade: security
  on_repository_change: continue
  clean_up: none
  attempts:
    refresh: 1
    fetch: 3
    guest: 2
    upgrade: 4
    reboot: 4
    other: 1
  windows:
    - sun 04:00-04:33
    - sun 05:15-05:49
    - daily 07:00-02:00
  time_zone: UTC
  hold_paths:
    - /etc/proxroll/hold
    - /run/leave-me-alone
  timer: approved-plans
chance:
  kinds:
    - boots without a link
    - clock
    - guest appears
    - guest moved
    - hold
    - kill
    - person
    - power cycle
    - repository moves
  every: 45000ms
  calls-fail: 0
  absence: 28800000ms
  after:
    step:
      - power cycle
      - client work
      - alert
      - alertmanager down
      - guest started
      - guest stopped
      - guest repository moves
    warning:
      - pause
      - client work
    pause: []
  timer: true
  starts-over: true
expect:
  run: finished
