intent: A run killed while OSDs restart must wait for them, and must not restart them again
world: three-nodes
due: []
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { outdated: [osd.2, osd.3, osd.4, osd.5] }
do:
  - when: osd.3 is restarted
    kill: agent
    restart-after: 1s
expect:
  run: finished
  noout: false
  nodes: { each: { reboots: 0, packages-pending: 0, outdated-ceph-daemons: 0, stopped-ceph-daemons: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
