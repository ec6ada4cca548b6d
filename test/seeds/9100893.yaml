# Seed 9100893
# nodes: pve1 (7 packages, a kernel); proxroll on pve1
# guests: vm 100 on pve1 local
# quorum: {}
# config: {"drain":"auto","reboot":"always","return_guests":true,"limits":{"moves_at_once":1,"guests_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"100":"shutdown","all":"shutdown"},"patch":{"100":{"name":"guest100","snapshot":true,"checks":["tcp://:80"]}}},"new_kernel":"try","deactivate_proxlb":true,"on_repository_change":"continue","repair_dpkg":"never","windows":["sun 04:00-04:35","sun 05:15-05:48","daily 07:00-02:00"],"time_zone":"UTC","alertmanager":{"server":"http://192.0.2.9:9093","wait_for":["DiskFailing"]},"timer":"approved-plans"}
# swarm: clock, guest appears, kernel error, lists locked, no fast restart, power off, slow boot, every 1800 s; 0 % of the calls fail; away for 1 h after a snapshot; snapshots fail; after a step: pause, ceph rebalances, long backup, client work, alertmanager down; after a warning: cancel
intent: Whatever goes wrong, nothing must break, and the cancelled run must end as cancelled
world: empty
own-node: pve1
seed: 9100893
name: prod
alertmanager: 192.0.2.9:9093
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
    esps:
      - 5C1A-93F0
    loader: grub
    proxlb: true
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 16138855749
    on-boot: true
    status: running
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
      failing:
        - nginx
config:
  drain: auto
  reboot: always
  return_guests: true
  limits:
    moves_at_once: 1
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
      "100": shutdown
      all: shutdown
    patch:
      "100":
        name: guest100
        snapshot: true
        checks:
          - tcp://:80
  new_kernel: try
  deactivate_proxlb: true
  on_repository_change: continue
  repair_dpkg: never
  windows:
    - sun 04:00-04:35
    - sun 05:15-05:48
    - daily 07:00-02:00
  time_zone: UTC
  alertmanager:
    server: http://192.0.2.9:9093
    wait_for:
      - DiskFailing
  timer: approved-plans
do:
  - when: start
    person: ignores-windows
chance:
  kinds:
    - clock
    - guest appears
    - kernel error
    - lists locked
    - no fast restart
    - power off
    - slow boot
  every: 1800000ms
  calls-fail: 0
  snapshots-fail: true
  absence: 3600000ms
  after:
    step:
      - pause
      - ceph rebalances
      - long backup
      - client work
      - alertmanager down
    warning:
      - cancel
    pause: []
  timer: true
  starts-over: false
expect:
  run: abandoned
