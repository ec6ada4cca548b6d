intent: A run killed in the middle of an upgrade must follow it and not start it again
world: three-nodes
due: [pve2]
do:
  - when: package libc6 changes on pve2
    kill: agent
    restart-after: 10s
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0, whole: true } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
