intent: 'With reboot: never, Ceph daemons on old code must be reported as remaining work and not be restarted'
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
config: { reboot: never }
expect:
  run: finished
  nodes: { each: { packages-pending: 0, outdated-ceph-daemons: 4 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
