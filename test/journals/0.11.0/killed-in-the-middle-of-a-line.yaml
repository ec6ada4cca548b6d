intent: A line that was torn by a kill must be dropped, and what it would have announced must be done once
world: three-nodes
due: [pve2]
do:
  - when: pve/pve2/upgrade done
    kill: agent
    torn: true
    restart-after: 60s
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
