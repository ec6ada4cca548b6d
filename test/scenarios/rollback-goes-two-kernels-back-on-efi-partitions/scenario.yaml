intent: A rollback must reach a kernel that is installed but too old to be on the EFI partitions
world: three-nodes
due: []
approved: shown
nodes:
  pve2: { esps: [AAAA-1111, BBBB-2222], kernel: 7.0.14-30-pve, kernels: [7.0.14-26-pve, 7.0.14-17-pve] }
rejections: [{ package: proxmox-kernel-7.0, version: 7.0.14-26 }]
do:
  - { when: start, person: rolls-back, node: pve2 }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, kernel: 7.0.14-17-pve } }
