intent: Packages of the next release that appear after the plan was made must not be installed, even with on_repository_change set to continue
world: three-nodes
due: [pve2]
config: { on_repository_change: continue }
do:
  - { when: pve/pve2/drain started, apt: repository-moves, on: [pve2], packages: [{ name: pve-manager, to: 10.0.1 }] }
  - { when: pve/pve2/drain started, person: refreshes-lists, node: pve2 }
expect: { run: paused, pause: plan.moved }
