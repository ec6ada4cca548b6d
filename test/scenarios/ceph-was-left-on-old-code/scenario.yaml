intent: A run with no package pending must restart exactly the Ceph daemons that an earlier upgrade left on old code
world: three-nodes
due: []
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { mds: [pve2, pve3], outdated: [osd.3, pve3] }
expect:
  run: finished
  noout: false
  nodes: { each: { reboots: 0, packages-pending: 0, outdated-ceph-daemons: 0, stopped-ceph-daemons: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
