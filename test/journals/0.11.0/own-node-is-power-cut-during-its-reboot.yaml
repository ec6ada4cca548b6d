intent: A power cut in the middle of the own node's reboot must only make it take longer
world: three-nodes
due: [pve1]
do:
  - when: pve1 is asked to reboot
    node: pve1
    does: power-cycles
expect:
  run: finished
  nodes: { pve1: { reboots: 1, packages-pending: 0, kernel: 6.17.4-2-pve } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
