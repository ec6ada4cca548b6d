intent: A VM that goes down on its way home only after its time was up must run again
world: three-nodes
due: [pve2]
guests: { 102: { shutdown-time: 7m, on-boot: false } }
config: { guests: { policy: { 102: restart } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 2 } }
