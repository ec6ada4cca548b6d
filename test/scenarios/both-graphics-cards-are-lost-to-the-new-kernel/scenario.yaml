intent: Where a guest with a graphics card does not start on the new kernel, the node of the next one must not get that kernel
world: three-nodes
due: [pve2, pve3]
guests:
  102: { config: { hostpci0: 'mapping=gpu,mdev=nvidia-259' }, tags: [gpu] }
  103: { config: { hostpci0: 'mapping=gpu,mdev=nvidia-259' }, tags: [gpu] }
mappings: { gpu: { kind: pci, nodes: [pve2, pve3] } }
config: { guests: { policy: { tag:gpu: shutdown } } }
do:
  - { when: pve2 goes down, guest: 102, does: fails-to-start }
expect:
  run: paused
  nodes: { pve2: { reboots: 1 }, pve3: { reboots: 0 } }
  guests: { 103: { running: true } }
