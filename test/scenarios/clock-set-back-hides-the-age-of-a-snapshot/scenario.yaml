intent: A snapshot that is an hour old must not be rolled back to, although the clock was set back by that hour while proxroll was down
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: mailbox
    on: pve3
    inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service], loses-services: [nginx.service] }
config: { guests: { patch: { 120: { name: mailbox, snapshot: true } } } }
do:
  - { when: guests/ct 120 (mailbox)/upgrade done, kill: agent, restart-after: 1h }
  - { when: +10m after guests/ct 120 (mailbox)/upgrade done, clock: is-set-back, by: 1h }
expect: { run: finished, guests: { 120: { running: true, interruptions: 1 } } }
