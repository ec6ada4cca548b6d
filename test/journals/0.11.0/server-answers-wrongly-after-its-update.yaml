intent: A web server that keeps answering with an error must leave its guest doubtful and not rolled back, and one that warms up must pass
world: three-nodes
due: []
guests:
  120: { kind: lxc, name: wiki, on: pve2, memory: 1GiB, inside: { services: [nginx.service], pending: [{ name: wiki, from: '1', to: '2' }] } }
  121: { kind: lxc, name: shop, on: pve3, memory: 1GiB, inside: { services: [nginx.service], pending: [{ name: shop, from: '1', to: '2' }] } }
config: { guests: { patch: { wiki: { snapshot: true }, shop: { snapshot: true } } } }
do:
  - { when: start, guest: 120, replies: 502, port: 80, package: wiki }
  - { when: start, guest: 121, replies: 503, port: 80, package: shop, for: 150s }
expect: { run: finished, guests: { 120: { packages-pending: 0, snapshots: 1 }, 121: { packages-pending: 0, snapshots: 0 } } }
