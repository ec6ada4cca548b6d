intent: The guests of a node that receives no guests must return to it after its reboot
world: three-nodes
due: [pve2]
config: { nodes: { pve2: { receive_guests: false } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
