intent: A run that was killed right before a node's first step must check the cluster again before it begins
world: five-nodes
due: [pve2]
nodes: { pve1: { files: { /usr/local/sbin/slow: "#!/bin/sh\nsleep 60" } } }
config: { hooks: { slow: { for: nodes, before: /usr/local/sbin/slow } } }
do:
  - { when: +30s after pve/pve2/fetch done, kill: agent, restart-after: 20m }
  - { when: +5m after pve/pve2/fetch done, node: pve3, does: down }
expect:
  run: paused
  pause: check.blocked
  nodes: { pve2: { reboots: 0, packages-pending: 11 } }
