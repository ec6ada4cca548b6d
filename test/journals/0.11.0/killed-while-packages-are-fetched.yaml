intent: A run killed while packages are fetched must follow the downloads and not begin again
world: three-nodes
due: [pve2, pve3]
do:
  - when: pve/pve3/fetch started
    kill: agent
    restart-after: 30s
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 }, pve3: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
