intent: A healthy copy of large disks must not be cancelled because it takes longer than the move of a guest without them may
world: three-nodes
due: [pve2]
config: { guests: { policy: { all: migrate-with-disks } }, limits: { copied_disks_gib: 250 } }
guests: { 102: { storage: local, disk: 200GiB } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true, interruptions: 0 } }
