intent: A missing storage must not be acceptable if a returning guest has its disks there
world: three-nodes
drain: pve2
guests: { 102: { ha: { state: started } } }
do:
  - { when: +1m after run drained, node: pve2, loses-storage: shared }
  - { when: +10m after run drained, person: undrains, node: pve2 }
  - { when: +1h after run drained, person: undrains, node: pve2, findings: [pve2/storage/shared] }
expect:
  run: paused
  pause: rejoin.deadline
  nodes: { pve2: { maintenance: true } }
  guests: { 102: { running: true, at-home: false } }
