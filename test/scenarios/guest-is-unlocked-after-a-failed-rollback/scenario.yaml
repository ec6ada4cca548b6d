intent: A guest whose rollback has failed must stay stopped, even if somebody unlocks it while proxroll is not running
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
  - { when: +2s after guests/vm 120 (shop)/roll-back started, only: 1st, kill: agent, restart-after: 20m }
  - { when: +10m after guests/vm 120 (shop)/roll-back started, only: 1st, guest: 120, does: is-unlocked }
expect: { run: finished, guests: { 120: { running: false } } }
