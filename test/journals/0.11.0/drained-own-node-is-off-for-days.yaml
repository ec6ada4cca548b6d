intent: The node that runs proxroll must stay drained across a power-off, and its boot must not end the maintenance
world: three-nodes
drain: pve1
guests: { 101: { ha: { state: started } } }
do:
  - { when: +5m after run drained, person: stops-node, node: pve1 }
  - { when: +48h after run drained, node: pve1, does: switched-on }
  - { when: +49h after run drained, person: undrains, node: pve1 }
expect:
  run: finished
  nodes: { each: { maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
