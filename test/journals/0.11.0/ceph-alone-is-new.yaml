intent: A run that installs only a new Ceph must restart every daemon once, without moving a guest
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
    pending: *ceph
  pve3:
    osds: [4, 5]
    pending: *ceph
ceph: { managers: [pve2, pve3], mds: [pve2, pve3] }
expect:
  run: finished
  noout: false
  nodes: { each: { reboots: 0, packages-pending: 0, outdated-ceph-daemons: 0, stopped-ceph-daemons: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
