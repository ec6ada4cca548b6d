intent: With a condition for backups, a guest without one must not be patched, and the others are
world: three-nodes
due: []
guests:
  110: { kind: lxc, name: dns1, on: pve2, inside: { pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-2+deb13u1 }] } }
  111: { kind: lxc, name: wiki, on: pve2, backup: none, inside: { pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-2+deb13u1 }] } }
config: { backups: { newest: 2d }, guests: { patch: { 110: { name: dns1, snapshot: false }, 111: { name: wiki, snapshot: false } } } }
expect: { run: finished }
