intent: A restore that fails halfway must leave the container running with its present disks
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
    config: { mp0: '/mnt/media,mp=/media' }
    inside: { services: [jellyfin.service], pending: [{ name: jellyfin, from: '1', to: '2' }] }
config: { guests: { patch: { 120: { name: films, snapshot: if-possible, backup: usb } } } }
do:
  - { when: start, guest: 120, next-restore: is-truncated }
  - { when: +1h after run finished, person: rolls-back, guest: 120 }
expect: { run: finished, guests: { 120: { running: true, lock: none } } }
