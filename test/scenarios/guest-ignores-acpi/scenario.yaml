intent: A guest that ignores its shutdown must be left running and never be killed, and its node must stay up
world: three-nodes
due: [pve2]
guests: { 102: { storage: local, shutdown-time: never } }
config: { guests: { policy: { 102: shutdown } } }
expect:
  run: paused
  pause: drain.refused
  nodes: { pve2: { reboots: 0, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
