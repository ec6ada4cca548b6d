intent: The HA manager must not move guests from release 9 to a drained node on 8 when that node boots
world: three-nodes-pve8
due: []
drain: pve2
nodes: { pve1: { pve: 9 }, pve3: { pve: 9 } }
guests:
  103: { name: mail, on: pve2, memory: 4GiB, ha: { state: started } }
  121: { kind: lxc, name: proxy, on: pve2, memory: 1GiB, ha: { state: started } }
ha: { rules: [{ services: ['vm:103'], nodes: [pve1, pve2, pve3], priorities: { pve2: 2, pve1: 1, pve3: 1 } }] }
do:
  - { when: start, node: pve2, does: seems-active-when-its-lrm-starts }
  - { when: +10m after run drained, node: pve2, does: power-cycles }
  - { when: +1h after run drained, person: upgrades-release, node: pve2 }
  - { when: +2h after run drained, person: undrains, node: pve2 }
expect:
  run: finished
  nodes: { pve2: { maintenance: false } }
  guests: { each: { running: true, at-home: true }, 103: { interruptions: 0 }, 121: { interruptions: 2 } }
