intent: A cancelled run must not try to move guests that got a uid back to their unpatched node, and must say what they wait for
world: three-nodes
nodes:
  pve1: &old { pending: release-9.3, new-kernel: 7.0.14-30-pve }
  pve2: *old
  pve3: *old
guests:
  104: { kind: qemu, name: shop, on: pve2, memory: 2GiB, ha: { state: started } }
config: { nodes: { pve1: { receive_guests: false } } }
ha: { rules: [{ services: ['vm:104'], nodes: [pve2, pve3], strict: true }] }
do:
  - { when: pve/pve2/drain done, person: pauses }
  - { when: +10m after run paused, person: abandons }
expect:
  run: abandoned
  nodes: { each: { maintenance: false } }
  guests: { each: { running: true, interruptions: 0 }, 102: { on: pve3 }, 104: { on: pve3 } }
