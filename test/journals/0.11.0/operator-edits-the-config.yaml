intent: A config that is changed while the run is paused must count when it goes on
world: three-nodes
due: [pve2, pve3]
do:
  - when: pve3 goes down
    person: pauses
  - when: run paused
    person: edits-config
    config: { nodes: { pve2: { patch: false } } }
  - when: +30m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 0, packages-pending: 11 }, pve3: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
