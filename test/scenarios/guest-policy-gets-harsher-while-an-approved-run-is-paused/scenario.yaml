intent: A run with an approved plan must pause before it shuts down a VM that the plan migrates live
world: three-nodes
due: [pve2, pve3]
approved: shown
config: { after_first_node: wait }
do:
  - { when: +1m after run paused, person: edits-config, config: { guests: { policy: { 102: shutdown } } } }
  - { when: +2m after run paused, person: resumes }
expect:
  run: paused
  pause: plan.moved
  nodes: { pve2: { reboots: 0 } }
  guests: { each: { running: true, interruptions: 0 } }
