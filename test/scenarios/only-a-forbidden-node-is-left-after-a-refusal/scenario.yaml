intent: After a failed migration, a run must pause rather than try a node that receives no guests
world: three-nodes
due: [pve2]
config: { nodes: { pve3: { receive_guests: false } } }
do:
  - { when: start, guest: 102, does: refuses-migration }
expect:
  run: paused
  nodes: { pve2: { reboots: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
