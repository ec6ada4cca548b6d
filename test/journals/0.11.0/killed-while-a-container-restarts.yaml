intent: A run killed while a container is between two nodes must find it and not restart it again
world: three-nodes
due: [pve2]
guests: { 102: { on: pve1 }, 120: { kind: lxc, name: dns, on: pve2, memory: 1GiB } }
do:
  - when: guest 120 stops
    kill: agent
    restart-after: 3s
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 120: { interruptions: 2 } }
