intent: A node that is lost while another one is emptied must get no guest, and no guest may be shut down for a turn that cannot continue
world: three-nodes
due: [pve3]
guests:
  101: { memory: 40GiB }
  104: { kind: qemu, name: more, on: pve3, memory: 8GiB }
config: { guests: { policy: { 103: restart } }, limits: { moves_at_once: 1 } }
do:
  - when: guest 104 starts moving
    node: pve2
    does: down
expect:
  run: paused
  pause: check.blocked
  nodes: { pve3: { reboots: 0, packages-pending: 11 } }
  guests: { 101: { running: true }, 103: { running: true, interruptions: 0, on: pve3 }, 104: { running: true, interruptions: 0, on: pve3 } }
