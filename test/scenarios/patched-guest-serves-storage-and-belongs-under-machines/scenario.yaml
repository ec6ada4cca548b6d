intent: A guest that is skipped because it serves disks must come with advice that works
world: three-nodes
due: []
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { kind: lxc, name: files, on: pve2, memory: 1GiB, storage: local, inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }] } }
  101: { storage: tank }
config: { guests: { policy: { 101: shutdown, 110: shutdown }, patch: { 110: files } } }
expect:
  run: finished
  guests: { each: { running: true, interruptions: 0 } }
