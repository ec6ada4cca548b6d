intent: A run that a person pauses after the present machine must finish a guest that is being patched, and begin no other
world: three-nodes
due: []
guests:
  120: { name: web, on: pve3, config: { agent: '1' }, inside: { pending: [{ name: libc6, from: 2.41-12, to: 2.41-12+deb13u1 }], services: [nginx.service] } }
  121: { name: wiki, on: pve3, config: { agent: '1' }, inside: { pending: [{ name: libc6, from: 2.41-12, to: 2.41-12+deb13u1 }], services: [nginx.service] } }
config: { guests: { patch: { 120: { name: web, snapshot: false }, 121: { name: wiki, snapshot: false } } } }
do:
  - when: guest 120 stops
    person: pauses-after-node
expect:
  run: paused
  guests: { 120: { running: true, interruptions: 1 }, 121: { running: true, interruptions: 0 } }
