intent: A node must not be drained if the cluster needs its vote
world: two-nodes
drain: pve2
expect:
  run: blocked
  guests: { each: { running: true, interruptions: 0, at-home: true } }
