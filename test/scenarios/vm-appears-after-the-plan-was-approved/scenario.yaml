intent: A run with an approved plan must migrate a new VM live without pausing
world: three-nodes
due: [pve2, pve3]
approved: shown
do:
  - { when: pve3 goes down, guest: 130, appears-on: pve2 }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 }, pve3: { reboots: 1 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
