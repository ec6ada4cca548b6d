intent: A paused run that is given up must return all it borrowed and say so
world: three-nodes
due: [pve2]
guests: { 101: { ha: { state: started } } }
do:
  - when: package qemu-server changes on pve2
    person: pauses
  - when: +30m after run paused
    person: abandons
expect:
  run: abandoned
  nodes: { pve2: { reboots: 0, packages-pending: 0, maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
