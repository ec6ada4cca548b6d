intent: An approved run must upgrade a node without its drain once an operator has accepted that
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
  - { when: +2m after run paused, only: 2nd, person: accepts, findings: [plan/9a1898de32f3] }
expect: { run: finished, nodes: { pve2: { packages-pending: 0 } } }
