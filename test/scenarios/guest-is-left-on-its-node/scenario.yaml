intent: A guest that may go down with its node must be named, and must run again afterwards
world: three-nodes
due: [pve2]
guests: { 102: { storage: local, on-boot: false } }
config: { guests: { policy: { 102: leave } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
