intent: A broken guest must be rolled back to a fresh snapshot although the clock has jumped ahead by two hours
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
  - { when: guests/ct 120 (mailbox)/upgrade done, clock: jumps, by: 2h }
expect: { run: finished, guests: { 120: { running: true, interruptions: 2 } } }
