intent: A guest that is shut down for reboots only must run on while packages change that need none
world: three-nodes
nodes: { pve2: { pending: [{ name: corosync, from: 3.1.9-pve1, to: 3.1.9-pve2 }], new-kernel: 6.14.11-4-pve } }
due: [pve2]
guests: { 112: { on: pve2, memory: 2GiB, config: { hostpci0: '0000:01:00.0' } } }
config: { guests: { policy: { 112: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 0, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true, interruptions: 0 } }
