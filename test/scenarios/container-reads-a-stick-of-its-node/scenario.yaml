intent: A container that needs a device of its node must be named, and one that calls it optional must move with a word about it
world: three-nodes
due: [pve2]
nodes: { pve2: { files: { /dev/ttyUSB0: '' } } }
guests:
  120: { kind: lxc, name: zigbee, on: pve2, memory: 1GiB, config: { dev0: '/dev/ttyUSB0,gid=20' } }
  121: { kind: lxc, name: adguard, on: pve2, memory: 1GiB, config: { lxc.mount.entry: '/dev/ttyUSB0       dev/ttyUSB0       none bind,optional,create=file' } }
config: { guests: { policy: { 120: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
