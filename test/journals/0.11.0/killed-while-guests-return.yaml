intent: A run killed while guests go home must bring the others home as well, and nobody twice
world: three-nodes
due: [pve2]
guests: { 130: { on: pve2, memory: 8GiB }, 131: { on: pve2, memory: 4GiB } }
do:
  - when: guest 102 half migrated
    only: 2nd
    kill: agent
    restart-after: 10m
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
