intent: A VM that was shut down and cannot be moved must be started again where it was
world: three-nodes
due: [pve2]
config: { guests: { policy: { 102: restart } } }
do:
  - { when: start, guest: 102, does: refuses-migration }
expect:
  run: paused
  pause: drain.refused
  nodes: { pve2: { reboots: 0, packages-pending: 11 } }
  guests: { each: { running: true, at-home: true } }
