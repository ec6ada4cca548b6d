intent: A run that is bound to its plan must not shut down a guest that was started in the middle of the drain
world: three-nodes
due: [pve2]
approved: shown
config: { drain: always, guests: { policy: { 101: migrate, 102: migrate, 103: migrate, all: shutdown } } }
do:
  - { when: guest 102 half migrated, guest: 130, appears-on: pve2, memory: 1GiB }
expect:
  run: paused
  pause: plan.moved
  nodes: { pve2: { reboots: 0, packages-pending: 11 } }
  guests: { 130: { running: true, interruptions: 0 } }
