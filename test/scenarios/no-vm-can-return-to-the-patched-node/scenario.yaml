intent: If VMs cannot migrate back to the patched node, the next node must not get the same update
world: three-nodes
due: [pve2, pve3]
guests:
  104: { kind: qemu, name: crm, on: pve3, memory: 2GiB }
  105: { kind: qemu, name: erp, on: pve3, memory: 2GiB }
do:
  - { when: pve3 rejoins, guest: 103, fails-to-start-on: pve3 }
  - { when: pve3 rejoins, guest: 104, fails-to-start-on: pve3 }
  - { when: pve3 rejoins, guest: 105, fails-to-start-on: pve3 }
expect: { run: paused, nodes: { pve2: { reboots: 0 } }, guests: { each: { running: true, interruptions: 0 } } }
