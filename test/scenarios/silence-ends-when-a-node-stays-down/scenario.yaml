intent: A node that does not come back must alert as soon as the run pauses, and not before
world: three-nodes
alertmanager: 192.0.2.9:9093
due: [pve2]
config: { alertmanager: 'http://192.0.2.9:9093' }
do:
  - { when: pve2 is asked to reboot, node: pve2, does: never-returns }
expect:
  run: paused
