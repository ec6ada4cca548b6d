intent: A balancer that may be stopped must be stopped for the run and run again at its end
world: three-nodes
due: [pve2]
nodes: { pve3: { proxlb: true } }
config: { deactivate_proxlb: true }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
