intent: If the own node does not come back, its peers must remove the noout flags of its OSDs
world: three-nodes
due: [pve1]
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { crush-names: { pve1: oldname } }
do:
  - when: pve1 is asked to reboot
    node: pve1
    does: never-returns
expect:
  run: away
  noout: false
