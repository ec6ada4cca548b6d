intent: A guest that fails hours after its snapshot must keep its data and its snapshot, and the report must give the age and the command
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
  - { when: guests/ct 120 (mailbox)/upgrade done, kill: agent, restart-after: 8h }
expect: { run: finished, guests: { 120: { running: true, interruptions: 1 } }, logs: ['was kept (8 h'] }
