intent: The only metadata server must cause a warning, but not stop a run, if no guest uses CephFS
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0] }, pve2: { osds: [1] }, pve3: { osds: [2, 3] } }
ceph: { mds: [pve2] }
expect:
  run: finished
  noout: false
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
