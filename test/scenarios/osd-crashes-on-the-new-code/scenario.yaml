intent: An OSD that does not start after its restart must pause the run before the next host's OSDs restart
world: three-nodes
due: []
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { outdated: [osd.2, osd.3, osd.4, osd.5] }
do:
  - when: start
    ceph: breaks
    daemon: osd.3
expect:
  run: paused
  pause: ceph.restart
  nodes: { pve2: { stopped-ceph-daemons: 1 }, pve3: { outdated-ceph-daemons: 2, stopped-ceph-daemons: 0 } }
