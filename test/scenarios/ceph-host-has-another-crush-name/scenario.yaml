intent: A node whose CRUSH bucket has another name must get noout on its OSDs, and an administrator's own flag must stay
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { crush-names: { pve2: oldname }, noout-hosts: [osd.3] }
expect:
  run: finished
  noout: true
  nodes: { each: { stopped-ceph-daemons: 0 }, pve2: { reboots: 1 } }
