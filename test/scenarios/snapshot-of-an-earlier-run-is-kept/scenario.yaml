intent: A snapshot that an earlier run kept must be neither reused nor deleted, and must be named
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: wiki
    on: pve2
    snapshots: [proxroll-20260222-0400-1b2c]
    inside: { pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-3+deb13u1 }] }
config: { guests: { patch: { 120: { name: wiki, snapshot: true } } } }
expect: { run: finished }
