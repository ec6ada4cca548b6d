intent: After the repair that a failed return advises, a resumed run must bring back all guests, also those that have failed
world: three-nodes
due: [pve2]
guests:
  121: { kind: lxc, name: app1, on: pve2, memory: 1GiB }
  122: { kind: lxc, name: app2, on: pve2, memory: 1GiB, ha: { state: started } }
do:
  - { when: pve2 rejoins, node: pve2, cannot-start: [121, 122] }
  - { when: +10m after run paused, guest: 121, does: starts-again }
  - { when: +10m after run paused, guest: 122, does: starts-again }
  - { when: +11m after run paused, person: resumes }
expect: { run: finished, guests: { each: { running: true, at-home: true } } }
