intent: Stale replicas must be synced before the guest leaves and before it returns, even if the node is drained after its upgrade
world: three-nodes
due: [pve2]
guests: { 102: { storage: local, disk: 500GiB, replicas: { pve3: { age: 80m } } } }
config: { drain: when-rebooting, limits: { replica_age_minutes: 5 } }
do:
  - { when: start, node: pve2, returns-after: 8m }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true, interruptions: 0 } }
