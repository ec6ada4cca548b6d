intent: No guest must be migrated to a node that receives no guests, although that node has the most free memory
world: three-nodes
due: [pve2]
config: { nodes: { pve3: { receive_guests: false } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
