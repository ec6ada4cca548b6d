intent: A VM with a mapped device must be restarted where that mapping is, and nowhere else
world: three-nodes
due: [pve2]
guests: { 102: { config: { hostpci0: 'mapping=gpu' } } }
mappings: { gpu: { kind: pci, nodes: [pve1, pve2] } }
config: { guests: { policy: { 102: restart } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 2 } }
