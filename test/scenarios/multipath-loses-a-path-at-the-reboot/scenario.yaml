intent: A node that returns with fewer paths to its SAN must pause the run before the next node reboots
world: three-nodes
due: [pve2, pve3]
nodes: { pve2: { redundant-storage: [multipath] }, pve3: { redundant-storage: [multipath], resync-time: 100h } }
expect:
  run: paused
  pause: rejoin.deadline
  nodes: { pve3: { reboots: 1 }, pve2: { reboots: 0 } }
