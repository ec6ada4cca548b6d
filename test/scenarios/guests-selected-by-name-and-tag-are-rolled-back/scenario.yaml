intent: Guests whose snapshot setting comes from their name or tag must be rolled back when the upgrade breaks their service
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: wiki
    on: pve2
    inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service], loses-services: [nginx.service] }
  121:
    kind: lxc
    name: shop
    on: pve3
    tags: [web]
    inside: { pending: [{ name: systemd, from: 257.7-1, to: 257.8-1 }], services: [caddy.service], loses-services: [caddy.service] }
config:
  guests: { patch: { wiki: { snapshot: true }, tag:web: { snapshot: true } } }
expect:
  run: finished
  # Each guest goes down once for the restart after its upgrade, and once for its rollback.
  guests: { 120: { running: true, interruptions: 2 }, 121: { running: true, interruptions: 2 } }
