intent: A node that loses the storage of its guests after its turn must keep the run from the next node
world: three-nodes
trigger: timer
do:
  - { when: pve/pve3/return done, node: pve3, loses-storage: shared }
expect:
  run: paused
  pause: check.blocked
  nodes: { pve1: { reboots: 0 }, pve2: { reboots: 0, packages-pending: 11 } }
