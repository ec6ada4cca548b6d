intent: The node that runs proxroll must alert if it stays down for longer than its deadline
world: three-nodes
alertmanager: 192.0.2.9:9093
due: [pve1]
config: { alertmanager: 'http://192.0.2.9:9093' }
do:
  - { when: pve1 is asked to reboot, node: pve1, returns-after: 50m }
expect:
  run: finished
