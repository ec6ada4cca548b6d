intent: A guest with a device of its host must be stopped for the reboot and run again afterwards where that is allowed
world: three-nodes
due: [pve2]
guests: { 102: { config: { hostpci0: '0000:01:00.0' }, tags: [gpu] } }
config: { guests: { policy: { tag:gpu: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
