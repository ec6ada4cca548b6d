intent: A pool that is not imported after the reboot must pause the run, although zpool status calls all pools healthy
world: three-nodes
due: [pve2, pve3]
nodes: { pve3: { zfs-pools: [rpool, tank], zfs-pools-lost-at-boot: [tank] } }
expect:
  run: paused
  pause: rejoin.deadline
  nodes: { pve3: { reboots: 1 }, pve2: { reboots: 0 } }
