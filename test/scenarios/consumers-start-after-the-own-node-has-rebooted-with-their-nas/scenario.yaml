intent: A new process must start the NAS VM of its own node before the guests elsewhere that were stopped for it
world: three-nodes
due: [pve1]
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: truenas, on: pve1, storage: local, on-boot: false }
  102: { storage: tank, config: { startup: 'order=1' } }
config: { guests: { policy: { 102: shutdown, 110: shutdown } } }
expect:
  run: finished
  nodes: { pve1: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 }, 103: { interruptions: 0 } }
