intent: A meta package must go back with the packages of its source, and the next run must not install any of them again
world: three-nodes
due: [pve2]
weeks: 2
nodes:
  pve2:
    installed: { pve-edk2-firmware: 4.2025.02-4, pve-edk2-firmware-ovmf: 4.2025.02-4 }
    pending:
      - { name: pve-edk2-firmware, to: 4.2025.05-2 }
      - { name: pve-edk2-firmware-ovmf, to: 4.2025.05-2, source: pve-edk2-firmware }
      - { name: pve-container, to: 6.0.18 }
do:
  - { when: +1h after run finished, person: rolls-back, node: pve2, package: pve-edk2-firmware }
expect:
  run: finished
  nodes: { pve2: { packages-pending: 2, whole: true } }
