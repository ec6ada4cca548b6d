intent: A VM that ignores its shutdown must cost the timer only that reboot, and the other guests must return
world: three-nodes
due: [pve2, pve3]
trigger: timer
nodes: { pve3: { esps: [A1B2-C3D4] } }
guests:
  104: { kind: qemu, name: desktop, on: pve3 }
  105: { kind: qemu, name: shop, on: pve3, ha: {} }
config: { new_kernel: try, guests: { policy: { 104: shutdown } } }
do:
  - { when: start, guest: 104, does: ignores-shutdown }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 }, pve3: { reboots: 0, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
