intent: The guests of a node in never_migrate_to must return to it after its reboot
world: three-nodes
due: [pve2]
config: { never_migrate_to: [pve2] }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
