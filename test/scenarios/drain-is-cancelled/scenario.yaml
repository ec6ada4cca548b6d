intent: Cancelling must undo HA maintenance and noout, and bring the guests back
world: three-nodes
drain: pve2
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
guests: { 104: { name: cache, on: pve3, memory: 2GiB, ha: { state: started } } }
do:
  - { when: +1h after run drained, person: abandons }
expect:
  run: abandoned
  noout: false
  nodes: { each: { maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
