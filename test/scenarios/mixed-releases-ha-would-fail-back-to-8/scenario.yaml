intent: A node on release 8 must stay drained until its HA guests on release 9 can no longer fail back
world: three-nodes-pve8
due: []
drain: pve2
nodes: { pve1: { pve: 9 }, pve3: { pve: 9 } }
guests:
  103: { name: mail, on: pve2, memory: 4GiB, ha: { state: started } }
do:
  - when: +1h after run drained
    person: undrains
    node: pve2
  - when: +2h after run drained
    person: suspends-ha
    guest: 103
  - when: +3h after run drained
    person: undrains
    node: pve2
expect:
  run: finished
  nodes: { pve2: { maintenance: false } }
  guests: { each: { running: true, interruptions: 0 }, 102: { at-home: false }, 103: { at-home: false } }
