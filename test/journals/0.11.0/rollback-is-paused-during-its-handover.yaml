intent: A pause that arrives while a rollback ends the paused run must keep the node from rebooting
world: three-nodes
do:
  - { when: start, regression: logs-error, kernel: 6.17.4-2-pve, after: 80s, says: 'nic0: transmit queue timed out' }
  - { when: +10m after run paused, person: rolls-back, node: pve3 }
  - { when: put-back/pve2/return started, person: pauses }
expect:
  run: paused
  nodes: { pve3: { reboots: 1 } }
