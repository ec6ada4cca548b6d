intent: The backup of a destroyed guest must not count for a new guest with the same VMID
world: three-nodes
due: [pve2]
guests:
  102: { backup: { of-destroyed: lxc } }
  110: { kind: lxc, name: dns, on: pve2, backup: { of-destroyed: lxc } }
config: { backups: { newest: 2d }, guests: { policy: { all: shutdown } } }
expect: { run: blocked }
