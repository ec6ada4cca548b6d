intent: A guest must keep its data if nothing can prove the age of its snapshot after a power cut
world: lone-node
due: []
guests:
  120:
    kind: lxc
    name: mailbox
    on: pve1
    inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service], loses-services: [nginx.service] }
config: { guests: { patch: { 120: { name: mailbox, snapshot: true } } } }
do:
  - { when: +10s after guests/ct 120 (mailbox)/prove started, node: pve1, does: power-cycles }
expect: { run: finished, guests: { 120: { running: true, interruptions: 2 } } }
