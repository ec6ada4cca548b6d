intent: A disk that LVM has refused to create must be named with its command, and recreated once the pool has room
world: three-nodes
due: []
storages: { thin: { type: lvmthin, content: 'images,rootdir' } }
guests:
  120: { kind: lxc, name: shop, on: pve2, storage: thin, inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service], loses-services: [nginx.service] } }
config: { guests: { patch: { 120: { name: shop, snapshot: true } } } }
do:
  - { when: a disk of guest 120 is removed, storage: thin, on: pve2, used-percent: 100, keeps-writing: true }
  - { when: +10m after a disk of guest 120 is removed, only: 1st, storage: thin, on: pve2, used-percent: 60 }
expect: { run: finished, guests: { 120: { running: true, snapshots: 1 } } }
