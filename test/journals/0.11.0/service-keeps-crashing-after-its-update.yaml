intent: A guest whose service keeps crashing after its update must be rolled back, but not one whose service needs a single retry
world: three-nodes
due: []
guests:
  120: { kind: lxc, name: wiki, on: pve2, inside: { services: [wiki.service], pending: [{ name: wiki, from: '1', to: '2' }] } }
  121: { kind: lxc, name: shop, on: pve2, inside: { services: [shop.service], pending: [{ name: shop, from: '1', to: '2' }] } }
config: { guests: { patch: { wiki: { snapshot: true }, shop: { snapshot: true } } } }
do:
  - { when: start, guest: 120, keeps-crashing: wiki.service, package: wiki, after: 20s }
  - { when: start, guest: 121, keeps-crashing: shop.service, package: shop, after: 20s, times: 1 }
expect:
  run: finished
  guests: { 120: { packages-pending: 1, snapshots: 1 }, 121: { packages-pending: 0, snapshots: 0 } }
