intent: A run must pause instead of giving up on a node, as long as guests have to stay stopped for a NAS VM on it
world: three-nodes
due: [pve2]
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: truenas, on: pve2, storage: local }
  101: { storage: tank }
config:
  drain: always
  limits: { failed_nodes: 1 }
  guests: { policy: { 101: shutdown, 110: shutdown } }
do:
  - { when: start, guest: 110, does: ignores-shutdown }
expect:
  run: paused
  pause: drain.refused
  guests: { 110: { running: true }, 101: { running: false } }
