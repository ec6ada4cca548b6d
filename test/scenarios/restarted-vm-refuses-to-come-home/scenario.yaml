intent: A VM that was shut down to come home and cannot be moved must run where it is, and the report must say so
world: three-nodes
due: [pve2]
config: { guests: { policy: { 102: restart } } }
do:
  - { when: pve2 rejoins, guest: 102, does: refuses-migration }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true }, 102: { at-home: false } }
