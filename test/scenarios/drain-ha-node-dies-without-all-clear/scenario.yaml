intent: The warning about a node that has died during its drain must not be withdrawn while the node is off.
world: three-nodes
drain: pve2
guests: { 102: { ha: { state: started } } }
do:
  - { when: guest 102 half migrated, only: 1st, node: pve2, does: down }
expect: { run: paused }
