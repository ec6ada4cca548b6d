intent: Every guest that was upgraded before the nodes must be verified afterwards, also when too many have failed to start another one
world: three-nodes
due: [pve2]
guests:
  120: { kind: lxc, name: a, on: pve2, inside: { pending: [&libc { name: libc6, from: 2.41-11, to: 2.41-12 }] } }
  121: { kind: lxc, name: b, on: pve2, inside: &web { pending: [*libc], services: [nginx.service], loses-services: [nginx.service] } }
  122: { kind: lxc, name: c, on: pve2, inside: *web }
  123: { kind: lxc, name: d, on: pve2, inside: *web }
  124: { kind: lxc, name: e, on: pve2, inside: *web }
  125: { kind: lxc, name: f, on: pve2, inside: *web }
  126: { kind: lxc, name: g, on: pve3, inside: *web }
config: { guests: { patch: { 120: { name: a, snapshot: false }, 121: { name: b, snapshot: false }, 122: { name: c, snapshot: false }, 123: { name: d, snapshot: false }, 124: { name: e, snapshot: false }, 125: { name: f, snapshot: false }, 126: { name: g, snapshot: false } } } }
expect: { run: finished, guests: { 126: { interruptions: 0 } } }
