intent: Resuming must accept a VM that does not answer after its restart, and the end of the run must still name it
world: three-nodes
due: [pve2, pve3]
guests: { 103: { storage: local, config: { agent: '1' }, inside: { answers-after: 3h } } }
config: { guests: { policy: { 103: shutdown } } }
do:
  - { when: +5m after run paused, person: resumes }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 }, pve3: { reboots: 1 } }
