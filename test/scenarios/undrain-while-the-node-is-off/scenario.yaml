intent: An undrain must pause while the node is off, a plain resume must not repeat it, and a second undrain must finish
world: three-nodes
drain: pve2
guests: { 102: { ha: { state: started } } }
do:
  - { when: +5m after run drained, node: pve2, does: down }
  - { when: +10m after run drained, person: undrains, node: pve2 }
  - { when: +2h after run drained, node: pve2, does: switched-on }
  - { when: +3h after run drained, person: resumes }
  - { when: +4h after run drained, person: undrains, node: pve2 }
expect:
  run: finished
  nodes: { each: { maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
