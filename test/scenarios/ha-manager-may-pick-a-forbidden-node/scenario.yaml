intent: A run must not start if the HA manager could move a guest to a node that receives no guests
world: three-nodes
due: [pve2]
guests: { 102: { ha: { state: started } } }
config: { nodes: { pve3: { receive_guests: false } } }
expect:
  run: blocked
  nodes: { pve2: { reboots: 0 } }
