intent: A guest whose rollback keeps failing must stay locked and stopped, and the report must say how to finish it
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
  - { when: start, guest: 120, fails-next: rollback, times: 9 }
expect: { run: finished, guests: { 120: { running: false, lock: rollback } } }
