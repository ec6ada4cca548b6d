intent: The own node must be rebooted last, however little would have to be moved for it
world: three-nodes
guests: { 101: { memory: 1GiB }, 102: { memory: 4GiB }, 103: { memory: 8GiB } }
own-node: pve1
expect:
  run: finished
  nodes: { each: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
