intent: A guest that a person moved back while the run was paused must be moved away once more
world: three-nodes
due: [pve2]
guests: { 130: { on: pve2, memory: 4GiB } }
do:
  - when: guest 102 half migrated
    person: terminates
  - when: +30m after run paused
    guest: 102
    is-moved-to: pve2
  - when: +40m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
