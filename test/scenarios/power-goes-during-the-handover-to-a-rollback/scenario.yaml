intent: A rollback must go on by itself after a power cut while it ends the paused run
world: three-nodes
approved: shown
do:
  - { when: start, regression: logs-error, kernel: 6.17.4-2-pve, after: 80s, says: 'nic0: transmit queue timed out' }
  - { when: +10m after run paused, person: rolls-back, node: pve3 }
  - { when: put-back/pve2/return started, node: pve1, does: power-cycles }
expect:
  run: finished
  nodes: { pve3: { reboots: 2, kernel: 6.14.11-4-pve } }
