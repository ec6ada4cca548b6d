intent: Tags that say different things of a guest must keep the run from starting
world: three-nodes
due: [pve2]
guests: { 102: { tags: [db, lab] } }
config: { guests: { policy: { tag:db: migrate, tag:lab: shutdown } } }
expect:
  run: blocked
  nodes: { pve2: { reboots: 0, packages-pending: 11 } }
  guests: { each: { running: true, interruptions: 0 } }
