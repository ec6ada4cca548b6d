intent: After a power cut of proxroll's node, the uptime of another node must prove that the snapshot is fresh, whatever the clock says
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
  - { when: guests/ct 120 (mailbox)/upgrade done, node: pve1, does: power-cycles }
  - { when: pve1 goes down, clock: jumps, by: 2h }
expect: { run: finished, guests: { 120: { running: true, interruptions: 2 } } }
