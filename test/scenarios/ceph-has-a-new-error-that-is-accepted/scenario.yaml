intent: An error that the administrator has accepted must not stop a run
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0] }, pve2: { osds: [1] }, pve3: { osds: [2, 3] } }
ceph: { checks: { NEW_IN_UMBRELLA: { severity: HEALTH_ERR } } }
config: { harmless_ceph_checks: [NEW_IN_UMBRELLA] }
expect:
  run: finished
  noout: false
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
