# Seed 912700123
# nodes: pve1 (7 packages, a kernel, OSDs 0 1), pve2 (6 packages, a kernel, OSDs 2 3), pve3 (6 packages, a kernel, OSDs 4 5); proxroll on pve2; Ceph: {"monitors":["pve1","pve2","pve3"],"checks":{"POOL_NO_REDUNDANCY":{"severity":"HEALTH_WARN"}}}
# guests: vm 100 on pve1, vm 101 on pve1 HA, vm 300 on pve3, ct 301 on pve3 HA deaf, vm 302 on pve3
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"never","return_guests":true,"limits":{"moves_at_once":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate","tag:odd":"leave"},"patch":{"101":{"name":"guest101","update":"update"},"301":{"name":"guest301","update":"update"}}},"new_kernel":"try","windows":["sun 04:00-04:56","sun 05:15-05:49","daily 07:00-02:00"],"time_zone":"UTC","alertmanager":{"server":"http://192.0.2.9:9093","wait_for":["DiskFailing"]},"vm_memory":"used","harmless_ceph_checks":["POOL_NO_REDUNDANCY"],"nodes":{"pve1":{"reboot":"when-needed"}},"timer":"approved-plans"}
# started by an operator with the plan that was shown
# swarm: power cycle, qdevice, every 45 s; 0.2 % of the calls fail; away for 3 h after a snapshot; after a step: power cycle, ceph rebalances, alert, guest repository moves; after a pause: timer; after a handover: cancel, pause
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 912700123
name: prod
kernel-noise: true
ceph:
  monitors:
    - pve1
    - pve2
    - pve3
  checks:
    POOL_NO_REDUNDANCY:
      severity: HEALTH_WARN
rejections:
  - package: docker-ce
    version: "*29.0*"
    machine: "101"
  - package: docker-ce
    version: "*29.0*"
    machine: "301"
max-workers: 3
alertmanager: 192.0.2.9:9093
nodes:
  pve1:
    pve: 9
    memory: 64GiB
    osds:
      - 0
      - 1
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
      - name: openssh-server
        to: 1:10.0p1-7+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 600000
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    new-kernel: 6.17.4-2-pve
    grub-on: /dev/sda2
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
  pve2:
    pve: 9
    memory: 64GiB
    osds:
      - 2
      - 3
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
      - name: proxmox-default-kernel
        to: 2.0.1
        bytes: 5000
    new-kernel: 6.17.4-2-pve
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
  pve3:
    pve: 9
    memory: 64GiB
    osds:
      - 4
      - 5
    pending:
      - name: libc6
        to: 2.41-12+deb13u1
        origin: Debian-Security:13/stable-security
        bytes: 2800000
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
      - 5C1B-2D77
    loader: systemd-boot
    files:
      /etc/resolv.conf: |
        nameserver 10.97.0.53
        nameserver 10.97.0.54
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 4896764141
    on-boot: true
    status: running
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 7557995080
    on-boot: true
    status: running
    ha: {}
    config:
      agent: "1"
    inside:
      address: 10.97.0.53
      pending:
        - name: dbus
          from: 1.16.2-1
          to: 1.16.2-2
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
      services:
        - unbound.service
      update-command:
        upgrades: without-pins
  "300":
    kind: qemu
    name: guest300
    on: pve3
    memory: 1132891921
    on-boot: true
    status: running
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 5131375505
    on-boot: true
    status: running
    shutdown-time: never
    ha: {}
    config:
      agent: "1"
    inside:
      address: 10.97.0.54
      pending:
        - name: docker-ce
          from: 5:28.5.1-1
          to: 5:29.0.0-1
      services:
        - unbound.service
      update-command:
        upgrades: without-pins
  "302":
    kind: qemu
    name: guest302
    on: pve3
    memory: 2038428085
    on-boot: true
    status: running
approved: shown
config:
  drain: when-rebooting
  reboot: never
  return_guests: true
  limits:
    moves_at_once: 2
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
      tag:odd: leave
    patch:
      "101":
        snapshot: false
        name: guest101
        update: update
      "301":
        snapshot: false
        name: guest301
        update: update
  new_kernel: try
  windows:
    - sun 04:00-04:56
    - sun 05:15-05:49
    - daily 07:00-02:00
  time_zone: UTC
  alertmanager:
    server: http://192.0.2.9:9093
    wait_for:
      - DiskFailing
  vm_memory: used
  harmless_ceph_checks:
    - POOL_NO_REDUNDANCY
  nodes:
    pve1:
      reboot: when-needed
  timer: approved-plans
chance:
  kinds:
    - power cycle
    - qdevice
  every: 45000ms
  calls-fail: 0.002
  takes-rollbacks: true
  absence: 10800000ms
  after:
    step:
      - power cycle
      - ceph rebalances
      - alert
      - guest repository moves
    warning: []
    pause:
      - timer
    handover:
      - cancel
      - pause
  timer: true
  starts-over: true
expect:
  run: finished
