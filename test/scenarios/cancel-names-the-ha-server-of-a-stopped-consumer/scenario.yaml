intent: A consumer must stay stopped after a cancellation while its HA server may still shut down, and the last line must name that server.
world: three-nodes
due: [pve2]
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: truenas, on: pve2, shutdown-time: 16m, ha: { state: started } }
  101: { storage: tank }
config: { guests: { policy: { 101: shutdown, 110: shutdown } } }
do:
  - { when: +1m after run paused, person: abandons }
expect: { run: abandoned, guests: { 101: { running: false } } }
