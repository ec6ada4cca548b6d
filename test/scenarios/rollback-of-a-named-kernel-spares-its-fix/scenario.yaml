intent: If the running kernel is named as bad, a later one that is already installed must not be rejected, and the next run must boot it
world: three-nodes
due: []
weeks: 2
approved: shown
nodes:
  pve2: { kernel: 6.17.4-2-pve, kernels: [6.14.11-4-pve, 6.17.4-3-pve] }
do:
  - { when: start, person: rolls-back, node: pve2, package: proxmox-kernel-6.17.4-2-pve }
expect:
  run: finished
  nodes: { pve2: { reboots: 2, kernel: 6.17.4-3-pve } }
