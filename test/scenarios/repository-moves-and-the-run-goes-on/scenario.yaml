intent: Where on_repository_change says continue, a node whose packages moved must get what there is now, and the log must say so
world: three-nodes
config: { on_repository_change: continue }
due: [pve2, pve3]
do:
  - when: pve3 goes down
    apt: repository-moves
    on: [pve1, pve2, pve3]
    packages: [{ name: pve-manager, to: 9.1.3 }]
  - when: pve3 comes up
    person: refreshes-lists
    node: pve2
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 }, pve3: { reboots: 1 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
