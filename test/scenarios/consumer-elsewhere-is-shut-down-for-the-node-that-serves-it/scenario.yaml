intent: A guest that may be shut down must be down while the node that serves its disk reboots
world: three-nodes
due: [pve2]
storages: { export: { type: nfs, server: 10.99.0.12 } }
guests: { 103: { storage: export } }
config: { guests: { policy: { 103: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 } }
  guests: { each: { running: true, at-home: true }, 103: { interruptions: 1 } }
