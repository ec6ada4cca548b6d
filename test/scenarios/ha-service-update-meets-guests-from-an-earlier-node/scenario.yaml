intent: HA guests that stay on a node after an earlier turn must leave it before its HA services restart, within the approved plan
world: three-nodes
due: []
nodes:
  pve1: { pending: &manager [{ name: pve-manager, to: 9.1.2 }] }
  pve2: { pending: *manager }
  pve3: { pending: *manager }
approved: shown
config: { return_guests: false }
guests:
  120: { on: pve2, kind: lxc, name: wiki, memory: 1GiB, ha: { state: started, failback: false } }
  121: { on: pve2, kind: lxc, name: chat, memory: 1GiB, ha: { state: started, failback: false } }
  122: { on: pve1, kind: lxc, name: git, memory: 1GiB }
expect:
  run: finished
  nodes: { each: { reboots: 0, packages-pending: 0 } }
  guests: { each: { running: true }, 122: { interruptions: 0, at-home: true } }
