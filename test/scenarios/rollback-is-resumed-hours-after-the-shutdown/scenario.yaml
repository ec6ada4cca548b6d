intent: A guest that anybody could have started since it was shut down for its rollback must be started again as it is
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
  - { when: guests/ct 120 (mailbox)/shut-down done, kill: agent, restart-after: 8h }
expect: { run: finished, guests: { 120: { running: true } } }
