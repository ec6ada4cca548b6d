intent: The daemons of a node that reboots for its kernel must not be restarted as well
world: three-nodes
due: []
nodes:
  pve1:
    osds: [0, 1]
    pending: &ceph
      - { name: ceph-common, from: 19.2.3-pve1, to: 19.2.4-pve1 }
      - { name: ceph-base, from: 19.2.3-pve1, to: 19.2.4-pve1 }
      - { name: ceph-mon, from: 19.2.3-pve1, to: 19.2.4-pve1 }
      - { name: ceph-mgr, from: 19.2.3-pve1, to: 19.2.4-pve1 }
      - { name: ceph-osd, from: 19.2.3-pve1, to: 19.2.4-pve1 }
      - { name: ceph-mds, from: 19.2.3-pve1, to: 19.2.4-pve1 }
      - { name: librbd1, from: 19.2.3-pve1, to: 19.2.4-pve1 }
  pve2:
    osds: [2, 3]
    new-kernel: 6.17.4-2-pve
    pending: *ceph
  pve3:
    osds: [4, 5]
    pending: *ceph
ceph: { managers: [pve2, pve3], mds: [pve2, pve3] }
expect:
  run: finished
  noout: false
  nodes: { each: { reboots: 0, packages-pending: 0, outdated-ceph-daemons: 0 }, pve2: { reboots: 1 } }
