intent: An HA VM that its update breaks must be rolled back outside HA, be started once, and be handed back
world: empty
nodes: { pve1: {}, pve2: {}, pve3: {} }
guests:
  120:
    kind: qemu
    name: shop
    on: pve2
    ha: { state: started }
    config: { agent: '1' }
    inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service], loses-services: [nginx.service] }
config: { guests: { patch: { 120: { name: shop, snapshot: true } } } }
expect: { run: finished, guests: { 120: { at-home: true, lock: none } } }
