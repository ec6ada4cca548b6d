intent: A node that an HA guest cannot leave must be given up within minutes and not hours, and the pause must say what its migration fails over
world: three-nodes
due: [pve2]
guests: { 102: { ha: { state: started } } }
do:
  - when: start
    guest: 102
    does: refuses-migration
expect:
  run: paused
  pause: drain.refused
  nodes: { pve2: { reboots: 0, packages-pending: 11, maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
  takes: [{ from: 'refuses to migrate', to: 'run paused', between: [0s, 8m] }]
