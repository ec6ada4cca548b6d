intent: Three nodes of PVE 8 must be patched and rebooted one after the other
world: three-nodes-pve8
expect:
  run: finished
  nodes: { each: { reboots: 1, packages-pending: 0, kernel: 6.8.12-18-pve } }
  guests:
    each: { running: true, at-home: true }
    101: { interruptions: 0 }
    102: { interruptions: 0 }
    120: { interruptions: 2 }
