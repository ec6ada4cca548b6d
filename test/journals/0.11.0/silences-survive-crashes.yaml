intent: A silence must be found again after proxroll is killed, and created again after Alertmanager is killed
world: three-nodes
alertmanager: 192.0.2.9:9093
due: [pve2]
config: { alertmanager: 'http://192.0.2.9:9093' }
do:
  - { when: pve/pve2/drain started, kill: agent, restart-after: 30s }
  - { when: pve2 is asked to reboot, node: pve2, returns-after: 15m }
  - { when: pve2 goes down, alertmanager: is-killed, for: 3m }
expect:
  run: finished
