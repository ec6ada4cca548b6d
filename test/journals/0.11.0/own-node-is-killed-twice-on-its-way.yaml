intent: A run that dies again right after its own node's boot must still not reboot it twice
world: three-nodes
due: [pve1]
do:
  - when: run resumed
    kill: agent
    restart-after: 2m
expect:
  run: finished
  nodes: { pve1: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
