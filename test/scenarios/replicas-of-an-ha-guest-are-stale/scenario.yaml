intent: The stale replicas of an HA guest must be synced before the HA manager moves it
world: three-nodes
due: [pve2]
guests: { 102: { ha: { state: started }, storage: local, disk: 500GiB, replicas: { pve1: { age: 80m }, pve3: { age: 95m } } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true, interruptions: 0 } }
