# Seed 9000069
# nodes: pve1 (8 packages), pve2 (6 packages), pve3 (7 packages), pve4 (5 packages), pve5 (5 packages); proxroll on pve3
# guests: ct 100 on pve1, vm 101 on pve1 stopped, vm 102 on pve1, vm 200 on pve2, vm 201 on pve2, ct 300 on pve3, vm 400 on pve4 deaf
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"102":"shutdown","300":"shutdown","all":"migrate"},"patch":{"200":{"name":"guest200","snapshot":true,"update":"update"}}},"new_kernel":"try-or-block","kernel_errors":"warn","repair_dpkg":"always","attempts":{"refresh":3,"fetch":4,"guest":1,"upgrade":4,"reboot":1,"other":4},"windows":["sun 04:00-04:33","sun 05:15-05:50","daily 07:00-02:00"],"time_zone":"UTC","vm_memory":"used","machines":{"files":{"kind":"omv","vmid":300,"name":"guest300"}},"timer":"approved-plans"}
# only pve4, pve3
# swarm: guest appears, guest moved, service, torn, every 120 s; 0 % of the calls fail; away for 3 h after a snapshot; snapshots fail; after a step: client work, alert, guest repository moves; after a pause: repository moves, guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve3
seed: 9000069
name: prod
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
    grub-on: /dev/sda2
  pve2:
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
  pve4:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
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
      - name: qemu-server
        to: 9.1.1
        bytes: 400000
    grub-on: /dev/sda2
  pve5:
    pve: 9
    memory: 64GiB
    osds: []
    pending:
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
    esps:
      - 5C1A-93F0
      - 5C1B-2D77
    loader: systemd-boot
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 4921037496
    on-boot: true
    status: running
    shutdown-time: 420000ms
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1984206887
    on-boot: true
    status: stopped
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 1536849358
    on-boot: true
    status: running
    storage: nas
    shutdown-time: 300000ms
  "200":
    kind: qemu
    name: guest200
    on: pve2
    memory: 10203322381
    on-boot: true
    status: running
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
      update-command:
        for: 7200000ms
  "201":
    kind: qemu
    name: guest201
    on: pve2
    memory: 2003436218
    on-boot: true
    status: running
  "300":
    kind: lxc
    name: guest300
    on: pve3
    memory: 18950283024
    on-boot: true
    status: running
    config:
      agent: "1"
    inside:
      pending: []
      services:
        - nginx.service
        - smbd.service
      update-command:
        exit-code: 1
      product: omv
      settings: []
      changes-settings:
        - samba
      work:
        - writer: alice
          of: /srv/data/report.odt
          after: 0ms
          for: 960000ms
  "400":
    kind: qemu
    name: guest400
    on: pve4
    memory: 21672835008
    on-boot: true
    status: running
    shutdown-time: never
storages:
  nas:
    type: nfs
    served-by: 300
only:
  - pve4
  - pve3
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 3
  deadlines:
    maintenance: 5
    drain: 30
    guest: 10
    upgrade: 30
    reboot: 20
    rejoin: 10
  guests:
    policy:
      "102": shutdown
      "300": shutdown
      all: migrate
    patch:
      "200":
        name: guest200
        snapshot: true
        update: update
  new_kernel: try-or-block
  kernel_errors: warn
  repair_dpkg: always
  attempts:
    refresh: 3
    fetch: 4
    guest: 1
    upgrade: 4
    reboot: 1
    other: 4
  windows:
    - sun 04:00-04:33
    - sun 05:15-05:50
    - daily 07:00-02:00
  time_zone: UTC
  vm_memory: used
  machines:
    files:
      snapshot: false
      kind: omv
      vmid: 300
      name: guest300
  timer: approved-plans
chance:
  kinds:
    - guest appears
    - guest moved
    - service
    - torn
  every: 120000ms
  calls-fail: 0
  snapshots-fail: true
  absence: 10800000ms
  after:
    step:
      - client work
      - alert
      - guest repository moves
    warning: []
    pause:
      - repository moves
      - guest repository moves
  timer: true
  starts-over: false
expect:
  run: finished
