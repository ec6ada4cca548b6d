intent: A failed deletion must not leave the guest locked, and the snapshot must be named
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
  - { when: start, guest: 120, fails-next: snapshot-delete }
expect: { run: finished, guests: { 120: { running: true, lock: none } } }
