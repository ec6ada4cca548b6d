intent: The active metadata server and manager must fail over, and the OSDs must be down, before their node reboots
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { managers: [pve2, pve3], mds: [pve2, pve3] }
expect:
  run: finished
  noout: false
  nodes: { each: { stopped-ceph-daemons: 0 }, pve2: { reboots: 1 } }
