intent: A pause must not start guests on the storage of a NAS VM that is still shutting down
world: three-nodes
due: [pve2]
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: truenas, on: pve2, storage: local, shutdown-time: 5m }
  101: { storage: tank }
config: { guests: { policy: { 101: shutdown, 110: shutdown } } }
do:
  - { when: +1m after pve/pve2/stop-guests started, person: pauses }
expect:
  run: paused
  nodes: { pve2: { reboots: 0 } }
  guests: { each: { running: true } }
