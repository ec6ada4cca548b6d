intent: A guest that patches itself just now must be waited for and then be finished
world: three-nodes
due: []
guests:
  120:
    name: shop
    on: pve2
    config: { agent: '1' }
    inside: { pending: [{ name: nginx, from: 1.24.0-2ubuntu7.4, to: 1.24.0-2ubuntu7.5 }, { name: openssl, from: 3.0.13-0ubuntu3.5, to: 3.0.13-0ubuntu3.6 }] }
config: { guests: { patch: { 120: { name: shop, snapshot: false } } } }
do:
  - { when: start, apt: locked, on: vm 120 (shop), for: 40m, package: openssl }
expect:
  run: finished
