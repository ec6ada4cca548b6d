intent: Guests with disks on a NAS VM must stop before it and start after it, on whichever node they run and whatever their start order
world: three-nodes
due: [pve2]
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: truenas, on: pve2, storage: local, on-boot: false, config: { startup: 'order=9' } }
  101: { storage: tank }
  102: { storage: tank, config: { startup: 'order=1' } }
  103: { storage: tank }
config: { guests: { policy: { all: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true, interruptions: 1 } }
