intent: A node that gets a version which was rejected during its upgrade must be reported as failed, and the next node must not get it
world: three-nodes
due: []
nodes:
  pve2: { pending: [{ name: bash, to: 5.2.37-3 }, { name: pve-container, to: 6.0.18 }] }
  pve3: { pending: [{ name: bash, to: 5.2.37-3 }, { name: pve-container, to: 6.0.18 }] }
do:
  - { when: apt upgrade begins on pve2, person: rejects, package: pve-container, version: 6.0.18 }
expect:
  run: finished
  nodes: { pve2: { packages-pending: 0 }, pve3: { packages-pending: 1 } }
