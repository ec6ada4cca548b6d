intent: Local disks beyond the limit must not be copied, and the guest must keep its node up
world: three-nodes
due: [pve2]
guests: { 102: { storage: local, disk: 300GiB } }
config: { guests: { policy: { 102: migrate-with-disks } } }
expect:
  run: blocked
  nodes: { pve2: { reboots: 0, packages-pending: 11 } }
  guests: { each: { running: true, interruptions: 0 } }
