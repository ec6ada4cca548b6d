intent: A VM on a local disk must move with that disk where its policy says so, and come home with it
world: three-nodes
due: [pve2]
guests: { 102: { storage: local, disk: 20GiB } }
config: { guests: { policy: { 102: migrate-with-disks } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true, interruptions: 0 } }
