intent: The timer must upgrade a node in place whose VM fails to migrate, and then patch the next node
world: three-nodes
due: [pve2, pve3]
trigger: timer
guests:
  105: { kind: qemu, name: shop, on: pve3, ha: {} }
do:
  - { when: start, guest: 103, does: refuses-migration }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 }, pve3: { reboots: 0, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
