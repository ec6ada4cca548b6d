intent: All guests must return if the node is upgraded after its undrain was refused because of HA failback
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
    person: upgrades-release
    node: pve2
  - when: +3h after run drained
    person: undrains
    node: pve2
expect:
  run: finished
  guests: { each: { running: true, interruptions: 0, at-home: true } }
