intent: Guests that were stopped for a NAS VM must stay stopped while the run is paused, if that VM may still shut down
world: three-nodes
due: [pve2]
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: truenas, on: pve2, storage: local }
  101: { storage: tank }
config: { guests: { policy: { 101: shutdown, 110: shutdown } } }
do:
  - { when: start, guest: 110, does: ignores-shutdown }
expect:
  run: paused
  nodes: { pve2: { reboots: 0 } }
  guests: { 110: { running: true }, 101: { running: false, interruptions: 1 } }
