intent: An excluded node must be neither patched nor rebooted, and still take guests
world: three-nodes
due: [pve2, pve3]
guests: { 101: { on: pve2 } }
nodes: { pve1: { memory: 24GiB } }
config: { nodes: { pve3: { patch: false } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 }, pve3: { reboots: 0, packages-pending: 11 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
