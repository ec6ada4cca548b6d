intent: A run cancelled after it stopped the OSDs must start them again and leave no flag
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
do:
  - when: osd.3 is stopped
    person: stops
expect:
  run: abandoned
  noout: false
  nodes: { each: { stopped-ceph-daemons: 0 }, pve2: { reboots: 0 } }
