intent: A VM with checks that hangs after a live migration must stop the run
world: three-nodes
due: [pve2, pve1]
guests:
  102: { config: { agent: '1' }, inside: { services: [nginx.service] } }
config:
  deadlines: { rejoin: 2 }
  guests: { patch: { 102: { name: db, checks: ['tcp://:80'] } } }
do:
  - { when: start, guest: 102, after-migration: hangs }
expect:
  run: paused
  pause: guest.unresponsive
