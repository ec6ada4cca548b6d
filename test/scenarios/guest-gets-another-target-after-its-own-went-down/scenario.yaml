intent: A guest whose target goes down during its migration must move to another node, even if that target is back
world: three-nodes
due: [pve3]
guests:
  101: { memory: 40GiB }
  104: { kind: qemu, name: more, on: pve3, memory: 8GiB }
config: { return_guests: false, limits: { moves_at_once: 1 } }
do:
  - { when: guest 104 starts moving, node: pve2, does: power-cycles }
expect:
  run: finished
  nodes: { pve3: { reboots: 1, packages-pending: 0 } }
  guests: { 104: { running: true, interruptions: 0, on: pve1 } }
