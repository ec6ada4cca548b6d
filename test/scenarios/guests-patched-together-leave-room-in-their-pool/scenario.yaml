intent: Guests whose updates fit into their pool only one by one must not fill it together
world: three-nodes
due: []
storages: { thin: { type: lvmthin, content: 'images,rootdir' } }
nodes: { pve2: { storage-room: { thin: { total: 150GiB, free: 3000MiB } } } }
guests:
  120: { kind: lxc, name: small, on: pve2, storage: thin, inside: { pending: [{ name: tzdata, from: '1', to: '2' }] } }
  121: { kind: lxc, name: one, on: pve2, storage: thin, inside: { pending: [{ name: gitlab-runner, from: '1', to: '2', bytes: 450MiB }] } }
  122: { kind: lxc, name: two, on: pve2, storage: thin, inside: { pending: [{ name: gitlab-runner, from: '1', to: '2', bytes: 450MiB }] } }
config: { guests: { patch: { type:ct: { snapshot: true } } } }
expect:
  run: finished
