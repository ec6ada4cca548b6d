# Seed 227222816
# nodes: pve1 (3 packages, a kernel), pve2 (1 packages), pve3 (nothing pending), pve4 (4 packages, a kernel), pve5 (3 packages, a kernel), pve6 (3 packages, a kernel); proxroll on pve5
# guests: vm 100 on pve1 stopped, vm 101 on pve1 HA deaf, vm 102 on pve1, vm 200 on pve2, vm 201 on pve2, ct 202 on pve2 HA, ct 300 on pve3 stopped, ct 301 on pve3 HA, ct 302 on pve3 HA, vm 400 on pve4 HA, vm 401 on pve4 HA deaf, vm 500 on pve5 HA, ct 600 on pve6 stopped HA, vm 601 on pve6 HA, vm 602 on pve6 stopped HA
# quorum: {}
# config: {"drain":"when-rebooting","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"migrate"},"patch":{"100":{"name":"guest100","snapshot":false},"101":{"name":"guest101","snapshot":false},"200":{"name":"guest200","snapshot":true},"401":{"name":"guest401","snapshot":true},"500":{"name":"guest500","snapshot":false}}},"new_kernel":"try-or-block","kernel_errors":"pause","clean_up":"none","windows":["sun 05:00-06:30","sun 07:10-23:59"],"time_zone":"Europe/Berlin"}
# drains pve2
# some of the other nodes already run Proxmox VE 9
# swarm: boots without a link, guest moved, link, lists locked, power off, qdevice, service, every 45 s; 0 % of the calls fail
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve5
seed: 227222816
name: prod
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
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
      - name: qemu-server
        to: 8.4.5
        bytes: 400000
    new-kernel: 6.8.12-18-pve
    grub-on: /dev/sda2
    unused:
      - libunused1
  pve2:
    pve: 8
    memory: 128GiB
    osds: []
    pending:
      - name: pve-manager
        to: 8.4.14
        bytes: 4300000
    grub-on: /dev/sda2
    installed-after-boot:
      - libc6
  pve3:
    pve: 9
    memory: 128GiB
    osds: []
    grub-on: /dev/sda2
    unused:
      - libunused1
  pve4:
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
    grub-on: /dev/sda2
    installed-after-boot:
      - libc6
  pve5:
    pve: 9
    memory: 128GiB
    osds: []
    grub-on: /dev/sda2
    unused:
      - libunused1
    files:
      /etc/fstab: |
        UUID=0e3c7f1e-8f5d-4b43-a1a5-1f2f3c1f8f10 /mnt/usb ext4 defaults,nofail 0 2
  pve6:
    pve: 9
    memory: 128GiB
    osds: []
    grub-on: /dev/sda2
    unused:
      - libunused1
guests:
  "100":
    kind: qemu
    name: guest100
    on: pve1
    memory: 5133769390
    on-boot: true
    status: stopped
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
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 7673775925
    on-boot: true
    status: running
    ha: {}
    shutdown-time: never
    config:
      agent: "1"
    inside:
      pending: []
      services:
        - nginx.service
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 10662142065
    on-boot: true
    status: running
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 8777223431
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
      loses-services:
        - nginx.service
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 13637766478
    on-boot: true
    status: running
  "202":
    kind: lxc
    name: guest202
    on: pve2
    memory: 11031385KiB
    on-boot: true
    status: running
    ha: {}
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 1GiB
    on-boot: true
    status: stopped
  "301":
    kind: lxc
    name: guest301
    on: pve3
    memory: 4513832423
    on-boot: true
    status: running
    ha: {}
  "302":
    kind: lxc
    name: guest302
    on: pve3
    memory: 5773508568
    on-boot: true
    status: running
    ha: {}
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 22793758640
    on-boot: true
    status: running
    ha: {}
  "401":
    kind: qemu
    name: guest401
    on: pve4
    memory: 18734483354
    on-boot: true
    status: running
    ha: {}
    shutdown-time: never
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
  "500":
    kind: qemu
    name: guest500
    on: pve5
    memory: 3134286165
    on-boot: true
    status: running
    ha: {}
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
  "600":
    kind: lxc
    name: guest600
    on: pve6
    memory: 8906265898
    on-boot: true
    status: stopped
    ha: {}
  "601":
    kind: qemu
    name: guest601
    on: pve6
    memory: 4538837024
    on-boot: true
    status: running
    ha: {}
  "602":
    kind: qemu
    name: guest602
    on: pve6
    memory: 5235469870
    on-boot: true
    status: stopped
    ha: {}
drain: pve2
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
      all: migrate
    patch:
      "100":
        name: guest100
        snapshot: false
      "101":
        name: guest101
        snapshot: false
      "200":
        name: guest200
        snapshot: true
      "401":
        name: guest401
        snapshot: true
      "500":
        name: guest500
        snapshot: false
  new_kernel: try-or-block
  kernel_errors: pause
  clean_up: none
  windows:
    - sun 05:00-06:30
    - sun 07:10-23:59
  time_zone: Europe/Berlin
do:
  - when: +300m after run drained
    person: undrains
    node: pve2
chance:
  kinds:
    - boots without a link
    - guest moved
    - link
    - lists locked
    - power off
    - qdevice
    - service
  every: 45000ms
  calls-fail: 0
expect:
  run: finished
