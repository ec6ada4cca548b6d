intent: A cancelled run must not try to start a consumer whose storage is served from a dead node, and must name that node.
world: three-nodes
drain: pve2
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: truenas, on: pve2, storage: local, shutdown-time: 20s }
  101: { storage: tank }
config: { guests: { policy: { 101: shutdown, 110: shutdown } } }
do:
  - { when: +5m after run drained, node: pve2, does: down }
  - { when: +20m after run drained, person: abandons }
expect: { run: abandoned, guests: { 101: { running: false } } }
