intent: A run killed while a node reboots must turn "Start at boot" on again for its stopped guest
world: three-nodes
due: [pve2]
guests: { 120: { kind: lxc, name: wiki, on: pve2, status: stopped } }
do:
  - { when: pve2 goes down, kill: agent, restart-after: 60s }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { 120: { running: false } }
