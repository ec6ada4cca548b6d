intent: A pause after the node, requested as a run is resumed, must bring the repaired node's guests back and touch no other node
world: three-nodes
due: [pve2, pve3]
do:
  - { when: pve3 is asked to reboot, node: pve3, returns-without-storage: shared }
  - { when: +10m after run paused, node: pve3, finds-storage: shared }
  - { when: +12m after run paused, person: resumes }
  - { when: run resumed, person: pauses-after-node }
expect:
  run: paused
  nodes:
    pve2: { reboots: 0, packages-pending: 11, maintenance: false }
    pve3: { reboots: 1, packages-pending: 0, maintenance: false }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
