intent: A return that waits for a lock must name it, and leave no warning once the guest is home
world: three-nodes
due: [pve2]
do:
  - when: pve/pve2/rejoin started
    guest: 102
    is-locked: backup
  - when: +3m after pve/pve2/return started
    guest: 102
    does: is-unlocked
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }
