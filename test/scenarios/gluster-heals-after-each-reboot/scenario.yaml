intent: The next node must wait until GlusterFS has healed the brick of the node before it
world: three-nodes
due: [pve2, pve3]
nodes:
  pve1: { redundant-storage: [glusterfs] }
  pve2: { redundant-storage: [glusterfs] }
  pve3: { redundant-storage: [glusterfs], resync-time: 30m }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 }, pve3: { reboots: 1 } }
