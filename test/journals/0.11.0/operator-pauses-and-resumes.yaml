intent: A run that a person pauses must stand after the step in flight and go on from there
world: three-nodes
due: [pve2, pve3]
do:
  - when: package libc6 changes on pve3
    person: pauses
  - when: +30m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 }, pve3: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
