intent: An excluded node that is off must block the run if a reboot would then cost quorum
world: three-nodes
due: [pve2]
nodes: { pve3: { off: true } }
guests: { 103: { on: pve1 } }
config: { nodes: { pve3: { patch: false } } }
expect:
  run: blocked
  nodes: { each: { reboots: 0 } }
