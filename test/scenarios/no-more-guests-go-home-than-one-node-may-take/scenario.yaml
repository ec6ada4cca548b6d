intent: On their way home no more guests at a time must go to one node than may go to any
world: three-nodes
due: [pve2]
config: { limits: { moves_at_once: 3, moves_per_target: 1 } }
guests:
  111: { on: pve2, memory: 2GiB }
  112: { on: pve2, memory: 2GiB }
expect:
  run: finished
  guests: { each: { running: true, interruptions: 0, at-home: true } }
