intent: An unreachable Alertmanager must block a run that waits for alerts
world: three-nodes
alertmanager: 192.0.2.9:9093
due: [pve2]
config: { alertmanager: { server: 'http://192.0.2.9:9093', wait_for: [DiskFailing] } }
do:
  - { when: start, alertmanager: stops, for: 5h }
expect:
  run: blocked
