intent: A run that is given up while its node is away must name what is left to be put back and how
world: three-nodes
due: [pve2]
guests: { 101: { ha: { state: started } } }
do:
  - when: pve2 is asked to reboot
    node: pve2
    does: never-returns
  - when: +30m after run paused
    person: abandons
expect:
  run: abandoned
  nodes: { pve2: { up: false } }
  guests: { each: { running: true, interruptions: 0 } }
