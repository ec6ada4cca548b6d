intent: Guests whose node of the meantime loses power before they go home must run again and go home, whether or not that node starts them
world: three-nodes
due: [pve2]
config: { limits: { moves_per_target: 1 } }
nodes: { pve1: { memory: 12GiB } }
guests:
  111: { on: pve2, memory: 2GiB }
  112: { on: pve2, memory: 2GiB, on-boot: false }
  113: { on: pve2, memory: 2GiB }
do:
  - when: pve/pve2/return started
    node: pve3
    does: power-cycles
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }
