intent: A pause for a failed check must not start guests on the storage of a NAS VM that is still shutting down
world: three-nodes
due: [pve2]
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: truenas, on: pve2, storage: local, shutdown-time: 8m }
  101: { storage: tank }
config: { guests: { policy: { 101: shutdown, 110: shutdown } } }
do:
  - { when: +1m after pve/pve2/stop-guests started, node: pve3, does: down }
  - { when: +1m after pve/pve2/stop-guests started, kill: agent, restart-after: 5s }
expect:
  run: paused
  nodes: { pve2: { reboots: 0 } }
  guests: { 101: { running: true, interruptions: 1 }, 110: { running: true } }
