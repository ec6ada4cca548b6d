intent: A container that somebody starts during the drain must work as before after the drain has moved it, or stop the run
world: three-nodes
due: [pve2, pve3]
guests:
  120: { kind: lxc, name: feeds, on: pve3, memory: 1GiB, status: stopped, on-boot: false, inside: {} }
config: { guests: { patch: { 120: feeds } } }
do:
  - { when: start, guest: 120, restarts-without: service }
  - { when: guest 103 starts moving, only: 1st, person: starts-guest, guest: 120 }
expect:
  run: paused
  pause: guest.unresponsive
  nodes: { pve2: { reboots: 0 } }
