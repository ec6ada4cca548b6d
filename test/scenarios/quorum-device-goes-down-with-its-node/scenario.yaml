intent: A node must not be taken down while the quorum device runs in a guest that goes down with it, and the check must name that guest
world: two-nodes
quorum: { qdevice: { on: 103 } }
guests:
  103: { kind: qemu, name: qnetd, on: pve2, memory: 1GiB, storage: local }
config: { guests: { policy: { 103: shutdown } } }
expect:
  run: blocked
  nodes: { pve2: { reboots: 0 } }
  guests: { each: { running: true } }
