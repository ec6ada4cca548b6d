intent: A VM that is shut down to go home and does not start there must run again where it was meanwhile, and be named
world: three-nodes
due: [pve2]
config: { guests: { policy: { 102: restart } } }
do:
  - when: pve/pve2/return started
    guest: 102
    fails-to-start-on: pve2
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true }, 102: { at-home: false } }
