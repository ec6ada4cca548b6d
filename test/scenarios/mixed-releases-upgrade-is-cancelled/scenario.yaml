intent: A cancelled drain must leave a node on release 8 in HA maintenance if the HA manager would move guests back from release 9
world: three-nodes-pve8
due: []
drain: pve2
nodes: { pve1: { pve: 9 }, pve3: { pve: 9 } }
guests:
  103: { name: mail, on: pve2, memory: 4GiB, ha: { state: started } }
do:
  - when: +1h after run drained
    person: abandons
expect:
  run: abandoned
  nodes: { pve2: { maintenance: true } }
  guests: { each: { running: true, interruptions: 0 }, 102: { at-home: false }, 103: { at-home: false } }
