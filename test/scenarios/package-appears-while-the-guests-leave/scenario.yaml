intent: A package that appears while the guests leave, and that the configuration accepts, must be counted as installed
world: three-nodes
due: [pve2]
config: { on_repository_change: continue }
do:
  - when: pve/pve2/drain started
    apt: repository-moves
    on: [pve2]
    packages: [{ name: curl, to: 8.14.1-9 }]
  - when: pve/pve2/drain started
    person: refreshes-lists
    node: pve2
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0 } }
