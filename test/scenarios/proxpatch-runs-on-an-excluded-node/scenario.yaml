intent: A run must not start while ProxPatch is running on any node, even an excluded one
world: three-nodes
due: [pve2]
nodes: { pve3: { proxpatch: active } }
config: { nodes: { pve3: { patch: false } } }
expect:
  run: blocked
  nodes: { pve2: { reboots: 0 } }
