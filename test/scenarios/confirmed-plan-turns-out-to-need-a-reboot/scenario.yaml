intent: A run that is bound to its plan must not reboot a node whose plan announced no reboot
world: three-nodes
due: []
approved: shown
nodes: { pve2: { pending: [{ name: shop, from: 1.0-1, to: 1.1-1 }] } }
do:
  - { when: package shop changes on pve2, call: lies, host: pve2, command: cat /run/reboot-required.pkgs, says: shop, times: 9 }
expect:
  run: paused
  pause: plan.moved
  nodes: { pve2: { reboots: 0, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
