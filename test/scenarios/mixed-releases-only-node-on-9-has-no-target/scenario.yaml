intent: The only node on release 9 must not be drained, because its guests cannot go to release 8
world: three-nodes-pve8
due: []
drain: pve2
nodes: { pve2: { pve: 9 } }
guests:
  103: { name: mail, on: pve2, memory: 4GiB }
expect:
  run: blocked
  guests: { each: { running: true, interruptions: 0, at-home: true } }
