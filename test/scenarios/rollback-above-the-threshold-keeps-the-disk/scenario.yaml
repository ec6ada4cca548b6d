intent: A guest must not be rolled back while its thin pool is above LVM's threshold
world: three-nodes
due: []
storages: { thin: { type: lvmthin, content: 'images,rootdir' } }
nodes: { pve2: { thin-threshold: 80 } }
guests:
  120: { kind: lxc, name: shop, on: pve2, storage: thin, inside: { pending: [{ name: nginx, from: '1', to: '2' }], failing: [nginx] } }
config: { guests: { patch: { 120: { name: shop, snapshot: true } } } }
do:
  - { when: apt upgrade begins in guest 120, storage: thin, on: pve2, used-percent: 82 }
expect:
  run: finished
