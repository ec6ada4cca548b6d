intent: A consumer that its node's boot starts must be shut down again while a pause waits for its storage server
world: three-nodes
due: [pve2]
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: truenas, on: pve2, storage: local, shutdown-time: 9m }
  104: { name: shop, on: pve3, storage: tank }
config: { guests: { policy: { 110: shutdown, 104: shutdown } } }
do:
  - { when: +1m after pve/pve2/stop-guests started, person: pauses }
  - { when: +3m after pve/pve2/stop-guests started, node: pve3, does: power-cycles }
expect:
  run: paused
  nodes: { pve2: { reboots: 0 } }
  guests: { each: { running: true } }
