# Seed 7201547
# nodes: pve1 (8 packages), pve2 (nothing pending), pve3 (5 packages); proxroll on pve2
# guests: ct 200 on pve2
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":4,"replica_age_minutes":60},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"200":"shutdown","all":"restart","tag:odd":"shutdown"},"patch":{"200":{"name":"guest200","snapshot":true}}},"new_kernel":"boot","on_repository_change":"continue","clean_up":"autoremove"}
# swarm: apt lock, backup, lists locked, every 120 s; 2 % of the calls fail; away for 168 h after a snapshot
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve2
seed: 7201547
name: prod
nodes:
  pve1:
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
  pve2:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    esps:
      - 5C1A-93F0
    loader: grub
    unused:
      - libunused1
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
    unused:
      - libunused1
guests:
  "200":
    kind: lxc
    name: guest200
    on: pve2
    memory: 3679974901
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
      hangs-once-upgraded: true
storages:
  nas:
    type: nfs
    served-by: 200
  tank:
    type: zfspool
    content: images,rootdir
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 4
    replica_age_minutes: 60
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
      all: restart
      tag:odd: shutdown
    patch:
      "200":
        name: guest200
        snapshot: true
  new_kernel: boot
  on_repository_change: continue
  clean_up: autoremove
chance:
  kinds:
    - apt lock
    - backup
    - lists locked
  every: 120000ms
  calls-fail: 0.02
  absence: 604800000ms
expect:
  run: finished
