intent: A drained node must stay empty, in HA maintenance and with noout until it is undrained, and nothing must be installed
world: three-nodes
drain: pve2
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
guests:
  102: { ha: { state: started } }
  104: { name: cache, on: pve2, memory: 2GiB }
do:
  - when: +72h after run drained
    person: undrains
    node: pve2
expect:
  run: finished
  noout: false
  nodes: { each: { reboots: 0, maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
