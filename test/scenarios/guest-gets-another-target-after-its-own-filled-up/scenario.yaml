intent: A guest that is shut down for its move must go to another node if its planned target has no room any more
world: three-nodes
due: [pve3]
guests:
  101: { memory: 40GiB }
  104: { kind: qemu, name: more, on: pve3, memory: 8GiB }
config: { guests: { policy: { 103: restart } }, return_guests: false, limits: { moves_at_once: 1 } }
do:
  - { when: guest 104 starts moving, guest: 105, appears-on: pve2, memory: 40GiB }
expect:
  run: finished
  nodes: { pve3: { reboots: 1, packages-pending: 0 } }
  guests: { 103: { running: true, interruptions: 1, on: pve1 }, 104: { running: true, interruptions: 0, on: pve2 } }
