intent: A storage that a patched node loses must keep the run from the next node, although no guest uses it
world: three-nodes
due: [pve2, pve3]
storages: { scratch: { type: nfs, server: 10.99.0.200 } }
do:
  - { when: pve/pve3/rejoin done, node: pve3, loses-storage: scratch }
expect:
  run: paused
  pause: check.blocked
  nodes: { pve2: { reboots: 0, packages-pending: 11 } }
