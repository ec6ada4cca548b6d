intent: A rollback must say before it begins that the guests cannot leave the only node on 9.3, and must finish once they may be shut down
world: three-nodes
only: [pve2]
nodes:
  pve2: { pending: release-9.3, new-kernel: 7.0.14-30-pve }
do:
  - { when: +1h after run finished, person: rolls-back, node: pve2 }
  - { when: +5m after run paused, person: edits-config, config: { guests: { policy: { 102: shutdown } } } }
  - { when: +10m after run paused, person: resumes }
expect:
  run: finished
  nodes: { pve2: { reboots: 2 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
