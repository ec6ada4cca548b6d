intent: The lock of another program must stay, also on a guest with a half-made snapshot of the run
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
  - { when: guests/vm 120 (shop)/drop-snapshot started, guest: 120, is-locked: backup }
expect: { run: finished, guests: { 120: { running: true, interruptions: 0, lock: backup } } }
