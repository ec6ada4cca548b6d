intent: The timer, a plain resume, an undrain of another node and proxroll on another node must all leave a drained node alone
world: three-nodes
drain: pve2
do:
  - { when: +1h after run drained, person: lets-timer-start }
  - { when: +2h after run drained, person: resumes }
  - { when: +3h after run drained, person: undrains, node: pve3 }
  - { when: +4h after run drained, person: starts-another, node: pve3 }
  - { when: +5h after run drained, person: undrains, node: pve2 }
expect:
  run: finished
  nodes: { each: { maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
