intent: A drained Ceph node that boots a new kernel must get its guests back only when it is undrained
world: three-nodes
drain: pve2
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
guests: { 102: { ha: { state: started } } }
do:
  - { when: +5m after run drained, person: upgrades, node: pve2 }
  - { when: +10m after run drained, node: pve2, does: power-cycles }
  - { when: +1h after run drained, person: undrains, node: pve2 }
expect:
  run: finished
  nodes: { each: { maintenance: false } }
  noout: false
  guests: { each: { running: true, interruptions: 0, at-home: true } }
