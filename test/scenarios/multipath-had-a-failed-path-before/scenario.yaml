intent: A path that had already failed must cause a warning, and must not be waited for after the reboot
world: three-nodes
due: [pve2]
nodes: { pve2: { redundant-storage: [multipath], redundancy-failed: true } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
