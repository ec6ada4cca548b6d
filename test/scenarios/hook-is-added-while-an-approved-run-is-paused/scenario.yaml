intent: A run with an approved plan must pause before it runs a hook that was added during a pause
world: three-nodes
due: [pve2, pve3]
approved: shown
nodes: { pve1: { files: { /usr/local/sbin/note: '#!/bin/sh' } } }
config: { after_first_node: wait }
do:
  - { when: +1m after run paused, person: edits-config, config: { hooks: { note: { for: run, before: /usr/local/sbin/note } } } }
  - { when: +2m after run paused, person: resumes }
expect:
  run: paused
  pause: plan.moved
  nodes: { pve2: { reboots: 0 } }
