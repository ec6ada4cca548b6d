intent: A patched node that goes down while it is asked for its storages must keep the next node from being drained
world: three-nodes
due: [pve2, pve3]
do:
  - when: +300ms after pve/pve3/return done
    node: pve3
    does: down
expect:
  run: paused
  nodes: { pve2: { reboots: 0 } }
  guests: { 102: { running: true, on: pve2 } }
