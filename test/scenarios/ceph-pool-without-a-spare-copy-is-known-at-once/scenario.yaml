intent: A pool that can never spare a host must be found by the checks, not by a pause in the night
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { spare-hosts: 0 }
expect:
  run: blocked
  nodes: { pve2: { reboots: 0, packages-pending: 11 } }
