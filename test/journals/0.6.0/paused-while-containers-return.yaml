intent: After a pause, containers whose move home has not begun must keep running where they are
world: three-nodes
due: [pve2]
guests:
  121: { kind: lxc, name: app1, on: pve2, memory: 1GiB }
  122: { kind: lxc, name: app2, on: pve2, memory: 1GiB }
  123: { kind: lxc, name: app3, on: pve2, memory: 1GiB }
  124: { kind: lxc, name: app4, on: pve2, memory: 1GiB }
do:
  - { when: +2s after pve/pve2/return started, person: pauses }
expect: { run: paused, guests: { each: { running: true }, 124: { interruptions: 1, at-home: false } } }
