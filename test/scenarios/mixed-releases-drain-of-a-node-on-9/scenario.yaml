intent: Guests on release 9 must go only to release 9, although the node on 8 has more free memory
world: three-nodes-pve8
due: []
drain: pve2
nodes: { pve1: { pve: 9 }, pve2: { pve: 9 }, pve3: { memory: 256GiB } }
guests:
  103: { name: mail, on: pve2, memory: 4GiB, ha: { state: started } }
  121: { kind: lxc, name: proxy, on: pve2, memory: 1GiB }
ha: { rules: [{ services: ['vm:103'], nodes: [pve1, pve2] }] }
do:
  - when: +1h after run drained
    person: undrains
    node: pve2
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }
