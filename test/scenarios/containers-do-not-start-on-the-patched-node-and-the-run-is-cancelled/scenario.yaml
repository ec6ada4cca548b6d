intent: Once two containers have failed to start on their node, neither the run nor its cancellation must send it the others
world: three-nodes
due: [pve2]
guests:
  121: { kind: lxc, name: app1, on: pve2, memory: 1GiB }
  122: { kind: lxc, name: app2, on: pve2, memory: 1GiB }
  123: { kind: lxc, name: app3, on: pve2, memory: 1GiB }
  124: { kind: lxc, name: app4, on: pve2, memory: 1GiB }
  125: { kind: lxc, name: app5, on: pve2, memory: 1GiB }
do:
  - { when: start, regression: guests-do-not-start, kernel: 6.17.4-2-pve, guests: [121, 122, 123, 124, 125] }
  - { when: +10m after run paused, person: abandons }
expect: { run: abandoned, guests: { each: { running: true }, 124: { interruptions: 1 }, 125: { interruptions: 1 } } }
