intent: A run that is paused once the HA guests have left must still end the maintenance and bring them back
world: three-nodes
due: []
nodes:
  pve2: { pending: [{ name: qemu-server, to: 9.1.2 }] }
guests:
  102: { on: pve2, name: db, ha: { state: started, failback: false } }
config: { drain: always }
do:
  - { when: guest 102 half migrated, only: 1st, person: pauses }
  - { when: run paused, person: edits-config, config: { drain: auto } }
  - { when: +10m after run paused, person: resumes }
expect:
  run: finished
  nodes: { pve2: { reboots: 0, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
