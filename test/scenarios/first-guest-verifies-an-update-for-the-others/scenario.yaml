intent: An update that several guests get before the nodes must be verified in the first one, and the others must restart only with their node
world: three-nodes
due: [pve2]
guests:
  120: { kind: lxc, name: a, on: pve2, inside: &libc { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }] } }
  121: { kind: lxc, name: b, on: pve2, inside: *libc }
  122: { kind: lxc, name: c, on: pve2, inside: *libc }
config: { guests: { policy: { 120: shutdown, 121: shutdown, 122: shutdown }, patch: { 120: { name: a, snapshot: false }, 121: { name: b, snapshot: false }, 122: { name: c, snapshot: false } } } }
expect: { run: finished, guests: { 120: { interruptions: 2 }, 121: { interruptions: 1 }, 122: { interruptions: 1 } } }
