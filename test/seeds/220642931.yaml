# Seed 220642931
# nodes: pve1 (nothing pending); proxroll on pve1
# guests: ct 100 on pve1 local
# quorum: {}
# config: {"drain":"auto","reboot":"when-needed","return_guests":true,"limits":{"moves_at_once":3,"guests_at_once":1},"deadlines":{"maintenance":5,"drain":30,"guest":10,"upgrade":30,"reboot":20,"rejoin":10},"guests":{"policy":{"all":"block","type:vm":"shutdown","type:ct":"shutdown","pool:lab":"shutdown","tag:red":"shutdown","tag:blue":"shutdown","guest100":"shutdown"},"patch":{}},"new_kernel":"try","on_repository_change":"continue","repair_dpkg":"always","machines":{"nas":{"kind":"omv","host":"192.0.2.5","wave":1},"media":{"kind":"linux","host":"192.0.2.6"}},"windows":["sun 05:00-05:35","sun 06:15-06:49","daily 08:00-03:00"],"time_zone":"Europe/Berlin","new_kernel_series_days":60,"timer":"approved-plans"}
# swarm: clock, flapping, guest refuses, hang, hold, kernel error, service, every 1800 s; 0 % of the calls fail; restarts do damage; after a step: pause, power cycle, client work, alert, guest started, lists refreshed, guest repository moves; after a pause: guest repository moves
intent: Whatever goes wrong, nothing must break, and in the end the run must finish
world: empty
own-node: pve1
seed: 220642931
name: prod
nodes:
  pve1:
    pve: 9
    memory: 128GiB
    osds: []
    pending: []
    grub-on: /dev/mapper/pve-root
    corosync-links: 2
    files:
      /etc/fstab: |
        192.0.2.5:/export/films /srv/films nfs _netdev 0 0
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 45375666197
    on-boot: true
    status: running
    storage: local
    shutdown-time: 300000ms
    config:
      mp0: /srv/films/new,mp=/data
    tags:
      - red
      - blue
    pool: prod
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending:
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - smbd.service
    settings:
      - nfs
    changes-settings:
      - samba
    work: []
  192.0.2.6:
    name: media
    pending:
      - name: dbus
        from: 1.16.2-1
        to: 1.16.2-2
      - name: linux-image-6.12.57+deb13-amd64
        to: 6.12.57-1
    services:
      - nginx.service
    failing:
      - nginx
config:
  drain: auto
  reboot: when-needed
  return_guests: true
  limits:
    moves_at_once: 3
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
      all: block
      type:vm: shutdown
      type:ct: shutdown
      pool:lab: shutdown
      tag:red: shutdown
      tag:blue: shutdown
      guest100: shutdown
    patch: {}
  new_kernel: try
  on_repository_change: continue
  repair_dpkg: always
  machines:
    nas:
      kind: omv
      host: 192.0.2.5
      wave: 1
    media:
      kind: linux
      host: 192.0.2.6
  windows:
    - sun 05:00-05:35
    - sun 06:15-06:49
    - daily 08:00-03:00
  time_zone: Europe/Berlin
  new_kernel_series_days: 60
  timer: approved-plans
chance:
  kinds:
    - clock
    - flapping
    - guest refuses
    - hang
    - hold
    - kernel error
    - service
  every: 1800000ms
  calls-fail: 0
  restarts-damage: true
  takes-rollbacks: true
  after:
    step:
      - pause
      - power cycle
      - client work
      - alert
      - guest started
      - lists refreshed
      - guest repository moves
    warning: []
    pause:
      - guest repository moves
    handover: []
  timer: true
  starts-over: false
expect:
  run: finished
