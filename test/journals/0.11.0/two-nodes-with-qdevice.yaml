intent: Two nodes with a quorum device must be patched without losing quorum
world: two-nodes
quorum: { qdevice: {} }
expect:
  run: finished
  nodes: { each: { reboots: 1, packages-pending: 0, member: true } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
