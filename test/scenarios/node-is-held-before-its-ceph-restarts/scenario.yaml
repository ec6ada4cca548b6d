intent: A node that is put on hold after its upgrade must keep its Ceph daemons running, and be reported
world: three-nodes
due: []
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { outdated: [osd.2, osd.3, osd.4, osd.5] }
do:
  - when: osd.2 is restarted
    person: holds
    node: pve3
    because: testing disks
expect:
  run: finished
  nodes: { pve2: { outdated-ceph-daemons: 0 }, pve3: { outdated-ceph-daemons: 2 } }
