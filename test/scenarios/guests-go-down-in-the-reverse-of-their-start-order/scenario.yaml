intent: Guests that are stopped must go down in the reverse of their start order, and come up in it, as others may need those that start first
world: three-nodes
due: [pve2]
guests:
  102: { name: nas, on-boot: false, config: { startup: order=1 } }
  111: { name: files, on: pve2, on-boot: false, memory: 4GiB, config: { startup: 'order=2,up=10' } }
  112: { name: wiki, on: pve2, on-boot: false, memory: 2GiB }
  120: { kind: lxc, name: dns, on: pve2, on-boot: false, memory: 1GiB, config: { startup: order=1 } }
config: { guests: { policy: { all: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 }, 111: { interruptions: 1 }, 112: { interruptions: 1 }, 120: { interruptions: 1 } }
