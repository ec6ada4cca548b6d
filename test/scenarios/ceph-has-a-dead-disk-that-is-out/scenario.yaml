intent: An OSD that is down and out, whose data has all its copies again, must not stop a run on a healthy Ceph
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0] }, pve2: { osds: [1] }, pve3: { osds: [2, 3] } }
ceph: { out-osds: [3] }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
