intent: When the own node loses power with a guest on its way that guest must run again without a person, and the run finish
world: three-nodes
due: [pve1]
guests: { 130: { on: pve1, memory: 2GiB } }
do:
  - when: guest 101 half migrated
    node: pve1
    does: power-cycles
expect:
  run: finished
  nodes: { pve1: { reboots: 2, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
