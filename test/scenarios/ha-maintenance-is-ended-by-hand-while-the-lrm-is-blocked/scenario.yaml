intent: A resumed run must start a blocked HA service if it needs it to put the node back into maintenance
world: three-nodes
due: [pve2]
guests: { 121: { kind: lxc, name: proxy, on: pve2, memory: 1GiB, ha: { state: started } } }
do:
  - { when: pve/pve2/upgrade started, person: pauses }
  - { when: +5m after run paused, person: ends-maintenance, node: pve2 }
  - { when: +10m after run paused, person: resumes }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, maintenance: false } }
  guests: { each: { running: true, at-home: true } }
