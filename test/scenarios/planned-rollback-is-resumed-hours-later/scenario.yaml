intent: A rollback that was planned before an interruption of hours must neither shut the guest down nor roll it back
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
  - { when: guests/ct 120 (mailbox)/shut-down started, kill: agent, restart-after: 8h }
expect: { run: finished, guests: { 120: { running: true, interruptions: 1 } } }
