intent: A guest on a local disk that may be stopped must be stopped for the reboot and run again afterwards
world: three-nodes
due: [pve2]
guests: { 102: { storage: local } }
config: { guests: { policy: { 102: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
