intent: A restore that a power cut interrupts must delete its unfinished volume and begin again
world: empty
nodes: { pve1: {} }
storages: { thin: { type: lvmthin, content: 'images,rootdir' }, usb: { type: dir, content: backup } }
guests:
  120:
    kind: lxc
    name: films
    on: pve1
    storage: thin
    backup: none
    on-boot: false
    config: { mp0: '/mnt/media,mp=/media' }
    inside: { services: [jellyfin.service], pending: [{ name: jellyfin, from: '1', to: '2' }] }
config: { guests: { patch: { 120: { name: films, snapshot: if-possible, backup: usb } } } }
do:
  - { when: +1h after run finished, person: rolls-back, guest: 120 }
  - { when: +20s after restore of guest 120 begins, node: pve1, does: power-cycles }
expect: { run: finished, guests: { 120: { running: true, lock: none } } }
