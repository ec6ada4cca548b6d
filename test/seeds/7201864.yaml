# Seed 7201864
# nodes: pve1 (2 packages, a kernel), pve2 (3 packages), pve3 (3 packages, a kernel), pve4 (3 packages); proxroll on pve4
# guests: vm 100 on pve1 stopped, ct 400 on pve4, vm 401 on pve4
# quorum: {"qdevice":{}}
# config: {"drain":"always","reboot":"when-needed","return_guests":false,"limits":{"moves_at_once":1,"moves_per_target":2,"memory_reserve_percent":5,"failed_nodes":2},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"400":"shutdown","401":"shutdown","all":"shutdown"}},"kernel_errors":"pause","clean_up":"autoremove","machines":{"pi":{"kind":"linux","host":"10.99.0.250"}}}
# swarm: backup, failing postinst, flapping, guest moved, slow boot, every 120 s; 0.2 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve4
seed: 7201864
name: prod
quorum:
  qdevice: {}
nodes:
  pve1:
    pve: 8
    memory: 64GiB
    osds: []
    pending:
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
  pve2:
    pve: 8
    memory: 64GiB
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
    unused:
      - libunused1
  pve3:
    pve: 8
    memory: 64GiB
    osds: []
    pending:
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
    files:
      /etc/network/interfaces.new: |-
        auto lo
        iface lo inet loopback

        iface eno1 inet manual

        auto vmbr0
        iface vmbr0 inet manual
        	bridge-ports eno1

        auto vmbr1
        iface vmbr1 inet manual
        	bridge-ports none
  pve4:
    pve: 8
    memory: 64GiB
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
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 8588193402
    on-boot: true
    status: stopped
  "400":
    kind: lxc
    name: guest400
    on: pve4
    memory: 2765438736
    on-boot: true
    status: running
    shutdown-time: 480000ms
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 9212705514
    on-boot: true
    status: running
    storage: nas
storages:
  nas:
    type: nfs
    served-by: 400
machines:
  10.99.0.250:
    name: pi
    pending:
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - nginx.service
config:
  drain: always
  reboot: when-needed
  return_guests: false
  limits:
    moves_at_once: 1
    moves_per_target: 2
    memory_reserve_percent: 5
    failed_nodes: 2
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "400": shutdown
      "401": shutdown
      all: shutdown
  kernel_errors: pause
  clean_up: autoremove
  machines:
    pi:
      kind: linux
      host: 10.99.0.250
chance:
  kinds:
    - backup
    - failing postinst
    - flapping
    - guest moved
    - slow boot
  every: 120000ms
  calls-fail: 0.002
expect:
  run: finished
