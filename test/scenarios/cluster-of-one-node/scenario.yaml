intent: The only node of a cluster that nobody joined has nobody who could lose quorum without it, so it must be patched and rebooted where its guests may be stopped
world: lone-node
clustered: true
config: { guests: { policy: { all: shutdown } } }
expect:
  run: finished
  nodes: { pve1: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 1 } }
