intent: A rollback must reboot a node whose new kernel keeps its OSDs down
world: three-nodes
only: [pve2]
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { managers: [pve1, pve3] }
do:
  - { when: start, regression: osds-do-not-start, kernel: 6.17.4-2-pve }
  - { when: +10m after run paused, person: rolls-back, node: pve2 }
expect:
  run: finished
  nodes: { pve2: { reboots: 2, kernel: 6.14.11-4-pve, default-kernel: 6.14.11-4-pve } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
