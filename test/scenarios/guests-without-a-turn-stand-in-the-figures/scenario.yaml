intent: With metrics.all_guests the restart of a guest that the configuration does not name must stand in the figures as one that no run will do, and nothing be done to the guest
world: three-nodes
guests:
  120: { name: shop, on: pve2, config: { agent: '1' }, inside: { 'reboot-required': [linux-image-amd64] } }
  121: { kind: lxc, name: wiki, on: pve2, inside: { pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-3+deb13u1 }] } }
  122: { name: closed, on: pve2 }
config:
  nodes: { pve1: { patch: false }, pve2: { patch: false }, pve3: { patch: false } }
  metrics: { all_guests: true }
expect:
  run: finished
  guests: { each: { running: true, interruptions: 0 } }
