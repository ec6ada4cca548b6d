intent: A cluster with nothing pending must be left as it is
world: three-nodes
due: []
expect:
  run: finished
  nodes: { each: { reboots: 0, packages-pending: 0, up: true } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
