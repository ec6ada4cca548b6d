intent: A guest that goes down only after its time was up must be started again when the run is given up
world: three-nodes
due: [pve2]
guests: { 102: { storage: local, shutdown-time: 14m, on-boot: false } }
config: { guests: { policy: { 102: shutdown } } }
do:
  - when: +10m after run paused
    person: abandons
expect:
  run: abandoned
  nodes: { pve2: { reboots: 0, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
