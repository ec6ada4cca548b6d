intent: A node on release 9 must not be drained if only a node on release 8 has room for its guests
world: three-nodes-pve8
due: []
drain: pve2
nodes: { pve1: { pve: 9, memory: 24GiB }, pve2: { pve: 9 } }
expect:
  run: blocked
  guests: { each: { running: true, interruptions: 0, at-home: true } }
