intent: An HA container must restart once for its security fix, outside HA, and be handed back
world: empty
nodes: { pve1: {}, pve2: {}, pve3: {} }
guests:
  120:
    kind: lxc
    name: shop
    on: pve2
    ha: { state: started }
    inside: { pending: [{ name: libssl3t64, from: 3.5.1-1, to: 3.5.1-2, origin: 'Debian-Security:13/stable-security' }] }
config: { guests: { patch: { 120: { name: shop, snapshot: false } } } }
expect: { run: finished, guests: { 120: { running: true, at-home: true, interruptions: 1 } } }
