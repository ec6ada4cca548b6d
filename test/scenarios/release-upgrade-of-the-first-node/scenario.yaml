intent: The guests of the first node to be upgraded must go to nodes on release 8 and return to release 9
world: three-nodes-pve8
due: []
drain: pve3
guests:
  101: { ha: { state: started } }
  103: { name: mail, on: pve2, memory: 4GiB, ha: { state: started } }
  104: { name: cache, on: pve1, memory: 2GiB, ha: { state: started } }
  121: { kind: lxc, name: proxy, on: pve3, memory: 1GiB, ha: { state: started } }
do:
  - when: +10m after run drained
    person: upgrades-release
    node: pve3
  - when: +1h after run drained
    person: undrains
    node: pve3
expect:
  run: finished
  nodes: { pve3: { reboots: 1, maintenance: false } }
  guests: { each: { running: true, at-home: true } }
