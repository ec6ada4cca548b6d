intent: A named alert must hold back the next node, also while a restarted Alertmanager has forgotten it
world: three-nodes
alertmanager: 192.0.2.9:9093
due: [pve2, pve3]
config: { alertmanager: { server: 'http://192.0.2.9:9093', wait_for: [DiskFailing] } }
do:
  - { when: pve3 rejoins, alertmanager: receives, alert: DiskFailing, instance: 'nas:9100', for: 20m }
  - { when: +8m after pve3 rejoins, alertmanager: stops, for: 1m }
expect:
  run: finished
  nodes: { pve3: { reboots: 1 }, pve2: { reboots: 1 } }
