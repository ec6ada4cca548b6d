intent: When newer packages become visible on a node while its guests leave, and the configuration accepts them, the run must install them and say so
world: three-nodes
due: [pve2]
config: { on_repository_change: continue }
do:
  - when: pve/pve2/drain started
    apt: repository-moves
    on: [pve2]
    packages: [{ name: pve-manager, to: 9.1.3 }]
  - when: pve/pve2/drain started
    person: refreshes-lists
    node: pve2
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0 } }
