intent: A requested sync that never happens must pause the run before any guest is moved
world: three-nodes
due: [pve2]
guests: { 102: { storage: local, disk: 500GiB, replicas: { pve3: { age: 80m } } } }
config: { deadlines: { drain: 5 } }
do:
  - { when: start, call: lies, host: pve2, command: schedule-now, says: '' }
expect:
  run: paused
  pause: check.blocked
  nodes: { pve2: { reboots: 0, packages-pending: 11 } }
  guests: { each: { running: true, at-home: true, interruptions: 0 } }
