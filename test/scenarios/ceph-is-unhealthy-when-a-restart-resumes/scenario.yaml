intent: A restart that had not begun when proxroll was killed must pass the Ceph checks again
world: three-nodes
due: []
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { outdated: [osd.2, osd.3] }
do:
  - { when: pve/pve2/restart-osds started, kill: agent, restart-after: 5m }
  - { when: +1m after pve/pve2/restart-osds started, ceph: crashes, daemon: mon.pve3 }
expect:
  run: paused
  pause: check.blocked
  nodes: { pve2: { outdated-ceph-daemons: 2 } }
