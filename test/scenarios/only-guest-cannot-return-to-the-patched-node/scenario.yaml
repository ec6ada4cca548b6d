intent: If the only guest of a patched node cannot return, the next node must not get the same update
world: three-nodes
due: [pve2, pve3]
do:
  - { when: pve3 rejoins, guest: 103, fails-to-start-on: pve3 }
expect: { run: paused, nodes: { pve2: { reboots: 0 } }, guests: { each: { running: true } } }
