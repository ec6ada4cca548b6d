intent: A rollback must reboot a node out of the bad kernel despite its own reboot set to never
world: three-nodes
due: [pve2]
nodes: { pve3: { installed: { pve-qemu-kvm: 10.1.2-4 } } }
config: { nodes: { pve2: { reboot: never } } }
do:
  - { when: +5m after run finished, only: 1st, node: pve2, does: power-cycles }
  - { when: +20m after run finished, only: 1st, person: rolls-back, node: pve2 }
expect:
  run: finished
  nodes: { pve2: { kernel: 6.14.11-4-pve, default-kernel: 6.14.11-4-pve } }
