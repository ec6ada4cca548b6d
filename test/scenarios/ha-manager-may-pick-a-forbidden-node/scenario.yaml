intent: A run must not start if the HA manager could move a guest to a node in never_migrate_to
world: three-nodes
due: [pve2]
guests: { 102: { ha: { state: started } } }
config: { never_migrate_to: [pve3] }
expect:
  run: blocked
  nodes: { pve2: { reboots: 0 } }
