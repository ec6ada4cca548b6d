intent: Two guests whose updates fit into their pool only one at a time must both be patched without filling it
world: three-nodes
due: []
storages: { thin: { type: lvmthin, content: 'images,rootdir' } }
nodes:
  pve2: { storage-room: { thin: { total: 150GiB, free: 3900MiB } } }
guests:
  120: { name: small, on: pve2, storage: thin, config: { agent: '1' }, inside: { pending: [{ name: tzdata, from: 2026a-1, to: 2026b-1 }] } }
  121: { name: one, on: pve2, storage: thin, config: { agent: '1' }, inside: { pending: [{ name: gitlab-runner, from: 18.1-1, to: 18.2-1, bytes: 500MiB }] } }
  122: { name: two, on: pve2, storage: thin, config: { agent: '1' }, inside: { pending: [{ name: gitlab-runner, from: 18.1-1, to: 18.2-1, bytes: 500MiB }] } }
config: { guests: { patch: { all: { snapshot: true } } } }
expect: { run: finished, guests: { each: { running: true, interruptions: 0, snapshots: 0 } } }
