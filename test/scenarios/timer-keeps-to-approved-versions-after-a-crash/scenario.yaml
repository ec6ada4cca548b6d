intent: An approved run whose upgrade is killed must finish it with the approved versions, although newer ones have appeared
world: three-nodes
due: [pve2]
trigger: timer
approved: stored
config: { timer: approved-plans }
do:
  - { when: pve/pve2/drain done, apt: repository-moves, on: [pve2], packages: [{ name: pve-manager, to: 9.1.99 }] }
  - { when: pve/pve2/drain done, person: refreshes-lists, node: pve2 }
  - { when: +20s after apt upgrade begins on pve2, apt: killed, on: pve2 }
  - { when: +21s after apt upgrade begins on pve2, kill: agent, restart-after: 1m }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 1 } }
