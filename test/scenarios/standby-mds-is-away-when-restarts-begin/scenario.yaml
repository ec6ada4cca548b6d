intent: A metadata server whose standby is briefly away must be restarted once that standby is back, not be given up
world: three-nodes
due: []
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5], boot-time: 40s } }
ceph: { mds: [pve2, pve3], outdated: [mds.pve2], healing-time: 1s }
do:
  - when: pve/pve2/rejoin done
    node: pve3
    does: power-cycles
expect:
  run: finished
  nodes: { each: { outdated-ceph-daemons: 0 } }
