intent: No guest must be migrated to a node in never_migrate_to, although that node has the most free memory
world: three-nodes
due: [pve2]
config: { never_migrate_to: [pve3] }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
