intent: A VM that was shut down to start elsewhere and does not start there must go back to the node it came from and run there
world: three-nodes
due: [pve2]
config: { guests: { policy: { 102: restart } } }
do:
  - when: start
    guest: 102
    fails-to-start-on: pve3
expect:
  run: paused
  pause: drain.refused
  nodes: { pve2: { reboots: 0, packages-pending: 11 } }
  guests: { each: { running: true, at-home: true } }
