intent: A run must not reboot a node on which ProxPatch would start at boot
world: three-nodes
due: [pve2]
nodes: { pve2: { proxpatch: enabled } }
expect:
  run: blocked
  nodes: { pve2: { reboots: 0 } }
