intent: A cancellation that arrives while a rollback ends the paused run must stop the rollback too
world: three-nodes
do:
  - { when: start, regression: logs-error, kernel: 6.17.4-2-pve, after: 80s, says: 'nic0: transmit queue timed out' }
  - { when: +10m after run paused, person: rolls-back, node: pve3 }
  - { when: put-back/pve2/return started, person: stops }
expect:
  run: abandoned
  nodes: { pve3: { reboots: 1 } }
  guests: { each: { running: true, at-home: true } }
