intent: A run must not start while ProxPatch is running on any node, even an excluded one
world: three-nodes
due: [pve2]
nodes: { pve3: { proxpatch: active } }
config: { excluded_nodes: [pve3] }
expect:
  run: blocked
  nodes: { pve2: { reboots: 0 } }
