intent: A VM that was restarted elsewhere must stay there where guests are not returned
world: three-nodes
due: [pve2]
config: { return_guests: false, guests: { policy: { 102: restart } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true }, 102: { interruptions: 1, at-home: false } }
