intent: A snapshot that fails halfway must leave neither its lock nor itself, and the guest must stay unpatched
world: three-nodes
due: []
guests:
  120:
    name: shop
    on: pve2
    config: { agent: '1' }
    inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }] }
config: { guests: { patch: { 120: { name: shop, snapshot: true } } } }
do:
  - { when: start, guest: 120, fails-next: snapshot }
expect: { run: finished, guests: { 120: { running: true, interruptions: 0, lock: none } } }
