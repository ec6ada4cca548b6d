intent: The guests of the own node, which is upgraded last, can only go to release 9 and must return from there
world: three-nodes-pve8
due: []
drain: pve1
nodes: { pve2: { pve: 9 }, pve3: { pve: 9 } }
guests:
  101: { ha: { state: started } }
  103: { name: mail, on: pve2, memory: 4GiB, ha: { state: started } }
  104: { name: cache, on: pve1, memory: 2GiB, ha: { state: started } }
  121: { kind: lxc, name: proxy, on: pve3, memory: 1GiB, ha: { state: started } }
do:
  - when: +10m after run drained
    person: upgrades-release
    node: pve1
  - when: +1h after run drained
    person: undrains
    node: pve1
expect:
  run: finished
  nodes: { pve1: { reboots: 1, maintenance: false } }
  guests: { each: { running: true, at-home: true } }
