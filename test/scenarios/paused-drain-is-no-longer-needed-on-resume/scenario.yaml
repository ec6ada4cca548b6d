intent: A guest that a paused drain has moved must return in its node's turn, even if that turn now needs no drain
world: three-nodes
due: []
nodes:
  pve1: { pending: [{ name: vim, from: '9.1', to: '9.2' }] }
  pve2: { pending: [{ name: pve-manager, to: 9.1.2 }] }
guests:
  103: { on: pve3, name: mail, ha: { state: started } }
  120: { on: pve2, name: wiki, memory: 1GiB }
config: { drain: always }
do:
  - { when: start, guest: 120, does: refuses-migration }
  - { when: run paused, only: 1st, person: edits-config, config: { drain: auto } }
  - { when: +10m after run paused, only: 1st, person: resumes }
  - { when: pve/pve1/upgrade started, person: pauses }
expect:
  run: paused
  nodes: { pve2: { reboots: 0, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
