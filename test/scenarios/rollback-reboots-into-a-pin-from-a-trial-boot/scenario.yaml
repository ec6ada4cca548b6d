intent: A rollback must finish when it reboots a node into the kernel that a person has pinned during the trial of a new one
world: three-nodes
due: [pve2]
nodes: { pve2: { esps: [AAAA-1111] } }
config: { new_kernel: try }
do:
  - { when: pve/pve2/rejoin started, person: pauses }
  - { when: +5m after run paused, person: pins-previous-kernel, node: pve2 }
  - { when: +10m after run paused, person: rolls-back, node: pve2 }
expect:
  run: finished
  nodes: { pve2: { reboots: 2, kernel: 6.14.11-4-pve, default-kernel: 6.14.11-4-pve, boots-once: nothing } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
