intent: A run killed while a guest is on its way must follow that guest and not send it off again
world: three-nodes
due: [pve2]
do:
  - when: guest 102 half migrated
    kill: agent
    restart-after: 5s
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
