intent: A service that is stopped in the middle of an upgrade must not cut the upgrade, and find it done when it is started again
world: three-nodes
due: [pve2]
do:
  - when: package libc6 changes on pve2
    person: terminates
  - when: +20m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
