intent: A node whose disk runs full before its turn must pause the run, and be patched once there is room again
world: three-nodes
due: [pve2, pve3]
do:
  - when: pve3 goes down
    node: pve2
    runs-full: /
  - when: +20m after run paused
    node: pve2
    is-cleared: /
  - when: +21m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 }, pve3: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
