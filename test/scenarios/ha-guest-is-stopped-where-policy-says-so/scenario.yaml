intent: An HA guest that may be stopped must be shut down like all others, and what was asked of it must come back
world: three-nodes
due: [pve2]
guests: { 102: { ha: { state: started } } }
config: { guests: { policy: { 102: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
