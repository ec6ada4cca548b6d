intent: Guests on other nodes that were stopped for a NAS VM must run again while the run is paused
world: three-nodes
due: [pve2]
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: truenas, on: pve2, storage: local }
  101: { storage: tank }
config: { guests: { by_vmid: { 110: shutdown, 101: shutdown } } }
do:
  - { when: start, guest: 110, does: ignores-shutdown }
expect:
  run: paused
  nodes: { pve2: { reboots: 0 } }
  guests: { each: { running: true }, 101: { interruptions: 1 } }
