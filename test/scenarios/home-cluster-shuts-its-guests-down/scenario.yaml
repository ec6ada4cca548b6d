intent: With that line every node must be patched, and each guest be down once while its node reboots
world: home-nodes
config: { guests: { policy: { all: shutdown } } }
expect:
  run: finished
  nodes: { each: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 1 } }
