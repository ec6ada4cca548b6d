intent: A container that may be stopped must be stopped for the reboot and run again afterwards
world: three-nodes
due: [pve2]
guests: { 102: { on: pve1 }, 120: { kind: lxc, name: dns, on: pve2, memory: 1GiB } }
config: { guests: { policy: { 120: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 120: { interruptions: 1 } }
