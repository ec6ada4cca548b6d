intent: A rollback must not drain its node if another node has left the cluster while the kernel was being pinned
world: three-nodes
due: []
nodes: { pve1: { kernel: 6.17.4-2-pve, kernels: [6.14.11-4-pve], esps: [AAAA-1111] } }
do:
  - { when: start, person: rolls-back, node: pve1 }
  - { when: pve/pve1/reject started, node: pve3, does: power-cycles }
expect:
  run: finished
  nodes: { pve1: { reboots: 1, kernel: 6.14.11-4-pve, default-kernel: 6.14.11-4-pve } }
