intent: A guest that was verified and has gone away since must be named at the end of the run
world: three-nodes
due: []
guests:
  120: { kind: lxc, name: first, on: pve2, memory: 1GiB, inside: &inside { pending: [{ name: vim, from: '2:9.1.1230-1', to: '2:9.1.1230-2' }] } }
  121: { kind: lxc, name: second, on: pve3, memory: 1GiB, inside: *inside }
config: { guests: { patch: { 120: { name: first, snapshot: false }, 121: { name: second, snapshot: false } } } }
do:
  - { when: guests/ct 121 (second)/upgrade started, guest: 120, does: is-deleted }
expect: { run: finished }
