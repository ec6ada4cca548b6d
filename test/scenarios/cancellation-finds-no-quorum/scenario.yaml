intent: A cancellation that finds no quorum must stay in force, so that the next start completes it instead of patching
world: three-nodes
due: [pve2]
do:
  - { when: package qemu-server changes on pve2, person: pauses }
  - { when: +1m after run paused, node: pve2, does: down }
  - { when: +1m after run paused, node: pve3, does: down }
  - { when: +5m after run paused, person: abandons }
  - { when: +70m after run paused, node: pve2, does: switched-on }
  - { when: +70m after run paused, node: pve3, does: switched-on }
  - { when: +80m after run paused, person: lets-timer-start }
expect:
  run: abandoned
  nodes: { pve2: { packages-pending: 0 } }
  guests: { 102: { running: true, at-home: true } }
