intent: A run must proceed if an HA rule prefers the nodes that receive guests
world: three-nodes
due: [pve2]
guests: { 102: { ha: { state: started } } }
ha: { rules: [{ services: ['vm:102'], nodes: [pve1, pve2] }] }
config: { nodes: { pve3: { receive_guests: false } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
