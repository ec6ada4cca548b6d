intent: A storage system that is listed in unchecked_storage must not hold up the run
world: three-nodes
due: [pve2]
nodes: { pve2: { redundant-storage: [drbd], resync-time: 100h }, pve3: { redundant-storage: [drbd], redundancy-failed: true } }
config: { unchecked_storage: [drbd] }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
