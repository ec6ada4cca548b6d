intent: A guest that is stopped for its node must run until the others have left it, as they may need it, and to be down no longer than it must
world: three-nodes
due: [pve2]
guests: { 102: { memory: 16GiB, tags: [gpu], config: { hostpci0: '0000:01:00.0' } }, 131: { on: pve2, memory: 12GiB }, 132: { on: pve2, memory: 2GiB } }
config: { guests: { policy: { tag:gpu: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true, interruptions: 0 }, 102: { interruptions: 1 } }
