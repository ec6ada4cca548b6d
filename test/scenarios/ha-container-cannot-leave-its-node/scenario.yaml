intent: An HA container that cannot be moved must run again within minutes, not be down for as long as its node may take to be emptied
world: three-nodes
due: [pve2]
guests:
  104: { kind: lxc, on: pve2, ha: { state: started } }
do:
  - when: start
    guest: 104
    does: refuses-migration
  - when: +2m after run paused
    guest: 104
    does: agrees-to-migrate
  - when: +2m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { each: { running: true, at-home: true } }
  takes: [{ from: 'stopped (restart migration)', to: 'run paused', between: [0s, 1m] }]
