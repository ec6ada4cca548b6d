intent: A VM that may be restarted must run on another node while its own reboots, and at home afterwards
world: three-nodes
due: [pve2]
config: { guests: { policy: { 102: restart } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 2 } }
