intent: Errors that a kernel logs after a run on one node must keep the next run from giving it to the others
world: three-nodes
targets: [pve3]
weeks: 2
do:
  - { when: start, regression: logs-error, kernel: 6.17.4-2-pve, after: 30m, says: 'nic0: transmit queue timed out' }
expect:
  run: blocked
  nodes: { pve1: { reboots: 0 }, pve2: { reboots: 0 } }
