intent: When the window closes between two Ceph restarts, the rest must wait for the next window, and no daemon may restart twice
world: three-nodes
due: []
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { outdated: [pve1, pve2, pve3] }
config: { windows: ['sun 04:00-04:30', 'sun 06:00-07:00'], time_zone: UTC }
do:
  - { when: osd.1 is restarted, ceph: rebalances, for: 30m }
  - { when: +100m after run paused, person: resumes }
expect:
  run: finished
  nodes: { each: { outdated-ceph-daemons: 0, stopped-ceph-daemons: 0 } }
