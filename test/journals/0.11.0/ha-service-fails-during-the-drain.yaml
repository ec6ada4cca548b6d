intent: When an HA service falls into error during the drain the run must pause at once and the node leave maintenance
world: three-nodes
due: [pve2]
guests: { 102: { ha: { state: started } } }
do:
  - when: pve/pve2/drain started
    guest: 102
    does: fails-in-ha
  - when: +20m after run paused
    guest: 102
    does: recovers-in-ha
  - when: +25m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
  takes: [{ from: 'is in error', to: 'run paused', between: [0s, 15s] }]
