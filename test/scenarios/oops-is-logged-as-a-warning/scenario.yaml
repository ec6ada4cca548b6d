intent: An oops at the priority warning must keep its kernel from the next node
world: three-nodes
due: [pve2, pve3]
do:
  - when: start
    regression: logs-error
    kernel: 6.17.4-2-pve
    after: 5s
    says: '<4>Oops: general protection fault, probably for non-canonical address 0xdead000000000122: 0000 [#1] SMP NOPTI'
expect:
  run: paused
  pause: rejoin.kernel-error
  nodes: { pve2: { reboots: 0 } }
