intent: Rebalancing that begins after the node is drained and has noout must not pause the run
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0] }, pve2: { osds: [1] }, pve3: { osds: [2, 3] } }
do:
  - { when: pve/pve2/protect started, ceph: rebalances, for: 10m }
expect:
  run: finished
  noout: false
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
