intent: One run must patch every node, move or shut down their guests, and patch the guests that the configuration names
world: three-nodes
guests:
  120:
    kind: lxc
    name: web
    on: pve2
    inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service] }
  121:
    name: sql
    on: pve2
    config: { agent: '1' }
    inside: { pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }] }
  122:
    name: wiki
    on: pve3
    config: { agent: '1' }
    inside: { pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-3+deb13u1 }], services: [nginx.service] }
config:
  guests:
    policy: { 121: shutdown }
    patch: { 120: { name: web, snapshot: false }, 121: { name: sql, snapshot: true }, 122: { name: wiki, snapshot: false } }
expect:
  run: finished
  nodes: { each: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
