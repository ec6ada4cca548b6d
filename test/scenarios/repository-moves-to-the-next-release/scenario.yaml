intent: Packages of the next release that appear after the plan was made must not be installed, even with moved_packages go-on
world: three-nodes
due: [pve2]
config: { moved_packages: go-on }
do:
  - { when: pve/pve2/drain started, apt: repository-moves, on: [pve2], packages: [{ name: pve-manager, to: 10.0.1 }] }
  - { when: pve/pve2/drain started, person: refreshes-lists, node: pve2 }
expect: { run: paused, pause: plan.moved }
