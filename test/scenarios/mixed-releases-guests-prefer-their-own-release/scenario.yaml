intent: Guests of a node that stays on release 8 must go to release 8 if there is room, so that they can return
world: three-nodes-pve8
due: []
drain: pve2
nodes: { pve3: { pve: 9, memory: 256GiB } }
do:
  - when: +1h after run drained
    person: undrains
    node: pve2
expect:
  run: finished
  guests: { each: { running: true, interruptions: 0, at-home: true } }
