intent: A Ceph warning that did not block the start must not pause the run at its end, if no daemon is restarted anyway
world: three-nodes
due: []
nodes:
  pve1: { osds: [0, 1] }
  pve2: { osds: [2, 3], pending: [{ name: ceph-mon, from: 19.2.3-pve1, to: 19.2.4-pve1 }] }
  pve3: { osds: [4, 5] }
ceph: { monitors: [pve1, pve2], checks: { OSD_NEARFULL: {} } }
expect:
  run: finished
  nodes: { pve2: { reboots: 0, packages-pending: 0, outdated-ceph-daemons: 1 } }
