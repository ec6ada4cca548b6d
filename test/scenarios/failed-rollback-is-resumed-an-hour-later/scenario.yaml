intent: A rollback that has left its lock must be completed and verified, however old the snapshot is by then
world: three-nodes
due: []
guests:
  120:
    name: shop
    on: pve2
    config: { agent: '1' }
    inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service], loses-services: [nginx.service] }
config: { guests: { patch: { 120: { name: shop, snapshot: true } } } }
do:
  - { when: start, guest: 120, fails-next: rollback }
  - { when: +2s after guests/vm 120 (shop)/roll-back started, kill: agent, restart-after: 50m }
expect: { run: finished, guests: { 120: { running: true } } }
