intent: A node that comes back after the run has paused for it must not be rebooted again when a person resumes
world: three-nodes
due: [pve2]
do:
  - when: pve2 is asked to reboot
    node: pve2
    returns-after: 40m
  - when: +15m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
