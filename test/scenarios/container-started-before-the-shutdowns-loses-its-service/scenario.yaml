intent: A container that somebody starts while the others are shut down for a reboot must work as before afterwards, or stop the run
world: three-nodes
due: [pve2, pve3]
guests:
  103: { storage: local }
  120: { kind: lxc, name: feeds, on: pve3, memory: 1GiB, storage: local, status: stopped, on-boot: false, inside: {} }
config: { guests: { policy: { 103: shutdown, 120: shutdown }, patch: { 120: feeds } } }
do:
  - { when: start, guest: 120, restarts-without: service }
  - { when: pve/pve3/stop-guests started, person: starts-guest, guest: 120 }
expect:
  run: paused
  pause: guest.unresponsive
  nodes: { pve2: { reboots: 0 } }
