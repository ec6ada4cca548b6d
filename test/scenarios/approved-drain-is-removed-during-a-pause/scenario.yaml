intent: An approved run must pause before it upgrades a node without the drain that its plan contains
world: three-nodes
due: []
nodes: { pve2: { pending: [{ name: curl, from: '1', to: '2' }] } }
trigger: timer
approved: stored
config: { timer: approved-plans, drain: always }
do:
  - { when: pve/pve2/fetch started, person: pauses }
  - { when: +1m after run paused, only: 1st, person: edits-config, config: { timer: approved-plans, drain: when-rebooting } }
  - { when: +2m after run paused, only: 1st, person: resumes }
expect: { run: paused, nodes: { pve2: { packages-pending: 1 } } }
