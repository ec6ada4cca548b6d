intent: A pinned node must not be rebooted because a kernel that it will not boot has created /run/reboot-required
world: three-nodes
due: []
approved: shown
nodes:
  pve2:
    installed: { pve-manager: 9.3.1 }
    pending: [{ name: bash, to: 5.2.37-3 }]
    new-kernel: 6.17.4-2-pve
    pinned-kernel: 6.14.11-4-pve
expect:
  run: finished
  nodes: { pve2: { reboots: 0, packages-pending: 0, kernel: 6.14.11-4-pve } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
