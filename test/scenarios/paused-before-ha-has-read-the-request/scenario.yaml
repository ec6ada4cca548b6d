intent: A pause must withdraw an unread request for HA maintenance, and the resumed run must request it again
world: three-nodes
due: [pve2]
guests: { 121: { kind: lxc, name: proxy, on: pve2, memory: 1GiB, ha: { state: started } } }
do:
  - { when: guest 102 starts moving, person: pauses }
  - { when: +10m after run paused, person: resumes }
expect:
  run: finished
  guests: { 121: { running: true, interruptions: 2, at-home: true } }
