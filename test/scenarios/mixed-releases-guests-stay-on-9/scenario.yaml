intent: Guests that could only go to release 9 must stay there if their node is not upgraded, and the run must end without a failure
world: three-nodes-pve8
due: []
drain: pve2
nodes: { pve1: { pve: 9 }, pve3: { pve: 9 } }
guests:
  103: { name: mail, on: pve2, memory: 4GiB, ha: { state: started, failback: false } }
  121: { kind: lxc, name: proxy, on: pve2, memory: 1GiB }
do:
  - when: +1h after run drained
    person: undrains
    node: pve2
expect:
  run: finished
  nodes: { pve2: { maintenance: false } }
  guests: { each: { running: true }, 102: { at-home: false }, 103: { at-home: false }, 121: { at-home: false, interruptions: 1 } }
