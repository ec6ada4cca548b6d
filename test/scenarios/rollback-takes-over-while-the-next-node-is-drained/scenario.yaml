intent: A confirmed rollback must work at the first attempt although ending the paused run leaves it one guest less to move
world: three-nodes
approved: shown
do:
  - { when: start, regression: logs-error, kernel: 6.17.4-2-pve, after: 80s, says: 'nic0: transmit queue timed out' }
  - { when: +10m after run paused, person: rolls-back, node: pve3 }
expect:
  run: finished
  nodes: { pve3: { reboots: 2, kernel: 6.14.11-4-pve }, pve2: { reboots: 0 } }
  guests: { each: { running: true, at-home: true } }
