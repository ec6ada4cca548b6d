intent: The only metadata server and one of two monitors must be reported instead of restarted, while the other daemons restart
world: three-nodes
due: []
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { monitors: [pve1, pve2], mds: [pve2], outdated: [pve2] }
expect:
  run: finished
  nodes: { pve2: { outdated-ceph-daemons: 2 } }
