intent: An unreachable Alertmanager must only cause warnings if no alerts are waited for
world: three-nodes
alertmanager: 192.0.2.9:9093
due: [pve2, pve3]
config: { alertmanager: 'http://192.0.2.9:9093' }
do:
  - { when: start, alertmanager: stops, for: 5h }
expect:
  run: finished
