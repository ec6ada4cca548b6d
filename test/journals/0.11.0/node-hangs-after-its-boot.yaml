intent: A node that hangs after its boot must pause the run at the deadline, and be taken up when it goes on
world: three-nodes
due: [pve2]
do:
  - when: pve2 comes up
    node: pve2
    does: hangs
  - when: +5m after run paused
    node: pve2
    does: thaws
  - when: +10m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
  takes: [{ from: 'reboot: started', to: 'run paused', between: [30m, 31m] }]
