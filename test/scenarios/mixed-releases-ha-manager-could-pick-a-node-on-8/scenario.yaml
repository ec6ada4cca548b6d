intent: A node on release 9 must not be drained while the HA manager could send one of its guests to release 8
world: three-nodes-pve8
due: []
drain: pve2
nodes: { pve2: { pve: 9 }, pve3: { pve: 9 } }
guests:
  102: { ha: { state: started } }
expect:
  run: blocked
  guests: { each: { running: true, interruptions: 0, at-home: true } }
