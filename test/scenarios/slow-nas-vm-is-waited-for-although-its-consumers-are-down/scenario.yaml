intent: A NAS VM that shuts down slowly must be waited for, because its consumers cannot run without it anyway
world: three-nodes
due: [pve2]
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: truenas, on: pve2, storage: local, shutdown-time: 5m }
  102: { storage: tank }
config: { guests: { policy: { 102: shutdown, 110: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 } }
  guests: { each: { running: true }, 102: { interruptions: 1 } }
