intent: The timer must wait for rebalancing before it starts a run
world: three-nodes
due: [pve2]
trigger: timer
config: { timer: any-plan }
nodes: { pve1: { osds: [0] }, pve2: { osds: [1] }, pve3: { osds: [2, 3] } }
ceph: { rebalancing-time: 20m }
expect:
  run: finished
  noout: false
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
