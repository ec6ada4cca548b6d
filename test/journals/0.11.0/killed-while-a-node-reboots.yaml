intent: A run killed while a node reboots must finish without rebooting it again
world: three-nodes
due: [pve2]
do:
  - when: pve2 goes down
    kill: agent
    restart-after: 60s
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
