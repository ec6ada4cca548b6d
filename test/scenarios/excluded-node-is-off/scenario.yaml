intent: An excluded node that is off must not block the run if the other nodes keep quorum during a reboot
world: five-nodes
due: [pve2]
nodes: { pve5: { off: true } }
guests:
  111: { on: pve4, storage: shared }
  113: { on: pve4 }
  122: { on: pve4 }
config: { nodes: { pve5: { patch: false } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
