# Seed 9420143
# nodes: pve1 (3 packages, a kernel), pve2 (3 packages), pve3 (3 packages, a kernel); proxroll on pve2
# guests: vm 100 on pve1, vm 101 on pve1, vm 200 on pve2 local, ct 201 on pve2 stopped, ct 202 on pve2 stopped deaf
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"200":"shutdown","all":"migrate"}},"kernel_errors":"pause"}
# swarm: disk full, failing postinst, power off, qdevice, every 45 s; 2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 9420143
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
    new-kernel: 6.8.12-18-pve
  pve2:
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
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
  pve3:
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
    new-kernel: 6.8.12-18-pve
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 4281581140
    on-boot: true
    status: running
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 2157492464
    on-boot: true
    status: running
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 1920707056
    on-boot: true
    status: running
    storage: local
  "201":
    kind: lxc
    name: guest201
    on: pve2
    memory: 1885967760
    on-boot: true
    status: stopped
    shutdown-time: 480000ms
  "202":
    kind: lxc
    name: guest202
    on: pve2
    memory: 3100973248
    on-boot: true
    status: stopped
    shutdown-time: never
config:
  drain: auto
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
      "200": shutdown
      all: migrate
  kernel_errors: pause
chance:
  kinds:
    - disk full
    - failing postinst
    - power off
    - qdevice
  every: 45000ms
  calls-fail: 0.02
expect:
  run: finished
