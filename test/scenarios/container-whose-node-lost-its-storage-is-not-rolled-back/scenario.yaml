intent: A container that does not start because its node has lost its storage must not be rolled back
world: three-nodes
due: []
guests:
  120: { kind: lxc, name: wiki, on: pve2, inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }] } }
config: { guests: { patch: { 120: { name: wiki, snapshot: true } } } }
do:
  - { when: guests/ct 120 (wiki)/restart started, node: pve2, loses-storage: shared }
expect: { run: finished }
