intent: A cancel that arrives after the OSDs are down, but before the reboot is requested, must still prevent the reboot
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { managers: [pve2, pve3] }
do:
  - when: mgr.pve2 is failed over
    person: stops
expect:
  run: abandoned
  noout: false
  nodes: { each: { stopped-ceph-daemons: 0 }, pve2: { reboots: 0 } }
