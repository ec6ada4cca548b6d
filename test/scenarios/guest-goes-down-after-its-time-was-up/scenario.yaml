intent: A guest that goes down only after its time was up must be started again when its node is back
world: three-nodes
due: [pve2]
guests: { 102: { storage: local, shutdown-time: 14m, on-boot: false } }
config: { guests: { policy: { 102: shutdown } } }
do:
  - when: +10m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
