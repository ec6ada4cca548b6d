intent: A cancelled run must end its silences
world: three-nodes
alertmanager: 192.0.2.9:9093
due: [pve2]
config: { alertmanager: 'http://192.0.2.9:9093' }
do:
  - { when: pve/pve2/drain started, person: stops }
expect:
  run: abandoned
