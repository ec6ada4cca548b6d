intent: A run that a person stops must put its node right, give everything back and end
world: three-nodes
due: [pve2, pve3]
guests: { 101: { ha: { state: started } } }
do:
  - when: pve3 goes down
    person: stops
expect:
  run: abandoned
  nodes: { pve2: { reboots: 0, packages-pending: 11 }, pve3: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
