intent: A guest that fails in a full thin pool must keep its disk and its update, and no further guest may start on that pool
world: lone-node
due: []
storages: { thin: { type: lvmthin, content: 'images,rootdir' } }
guests:
  120: { kind: lxc, name: shop, on: pve1, storage: thin, inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service], loses-services: [nginx.service] } }
  121: { kind: lxc, name: wiki, on: pve1, storage: thin, inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }] } }
config: { guests: { patch: { 120: { name: shop, snapshot: true }, 121: { name: wiki, snapshot: true } } } }
do:
  - { when: guests/ct 120 (shop)/prove started, storage: thin, on: pve1, used-percent: 100, keeps-writing: true }
expect: { run: finished, guests: { 120: { running: true, snapshots: 1 }, 121: { interruptions: 0, snapshots: 0 } } }
