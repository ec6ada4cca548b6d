intent: A node that has gone back to its old kernel must not be reported as patched, also if a power cut had booted the new one
world: three-nodes
due: [pve2]
nodes:
  pve1: { pending: [{ name: bash, to: 5.2.37-3 }] }
  pve2: { pending: [], new-kernel: 6.17.4-2-pve }
do:
  - { when: pve/pve2/upgrade done, kill: agent, restart-after: 10m }
  - { when: +1m after pve/pve2/upgrade done, node: pve2, does: power-cycles }
  - { when: pve/pve1/upgrade started, kill: agent, restart-after: 10m }
  - { when: +1m after pve/pve1/upgrade started, person: boots-from-menu, node: pve2, kernel: 6.14.11-4-pve }
expect:
  run: finished
