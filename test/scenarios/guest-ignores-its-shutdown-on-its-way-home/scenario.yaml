intent: A VM that ignores its shutdown on its way home must run on, and be named as one that may go down yet
world: three-nodes
due: [pve2]
config: { guests: { policy: { 102: restart } } }
do:
  - when: pve2 comes up
    guest: 102
    does: ignores-shutdown
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true }, 102: { interruptions: 1, at-home: false } }
