intent: A cancelled run must not end as finished because the only node that is left is on hold
world: three-nodes
due: [pve2, pve3]
do:
  - { when: pve3 goes down, person: holds, node: pve2, because: database migration until Monday }
  - { when: pve3 comes up, person: stops }
expect:
  run: abandoned
  nodes: { pve2: { reboots: 0, packages-pending: 11 }, pve3: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
