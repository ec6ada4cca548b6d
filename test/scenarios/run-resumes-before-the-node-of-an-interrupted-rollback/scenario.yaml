intent: A run that is back from a power cut before the node of its guest must still finish the interrupted rollback
world: three-nodes
due: []
storages: { thin: { type: lvmthin, content: 'images,rootdir' } }
guests:
  120: { kind: lxc, name: shop, on: pve2, storage: thin, inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service], loses-services: [nginx.service] } }
config: { guests: { patch: { 120: { name: shop, snapshot: true } } } }
do:
  - { when: a disk of guest 120 is removed, node: pve2, does: power-cycles }
  - { when: a disk of guest 120 is removed, kill: agent, restart-after: 6s }
expect: { run: finished, guests: { 120: { running: true, snapshots: 1 } } }
