intent: Three nodes must be patched and rebooted one after the other, the own one last, without a guest noticing
world: three-nodes
expect:
  run: finished
  nodes: { each: { reboots: 1, packages-pending: 0, member: true, whole: true, kernel: 6.17.4-2-pve } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
