intent: A node must not be rebooted while it holds the only up-to-date copy of a DRBD resource
world: three-nodes
due: [pve2]
nodes: { pve2: { redundant-storage: [drbd] }, pve3: { redundant-storage: [drbd], redundancy-failed: true } }
expect:
  run: blocked
  nodes: { pve2: { reboots: 0, packages-pending: 11 } }
