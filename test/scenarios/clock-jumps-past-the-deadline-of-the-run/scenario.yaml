intent: A clock that jumps ahead by two days must not use up the time limit of the run
world: three-nodes
due: [pve2, pve3]
do:
  - { when: pve/pve3/drain started, clock: jumps, by: 2d }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 }, pve3: { reboots: 1, packages-pending: 0 } }
