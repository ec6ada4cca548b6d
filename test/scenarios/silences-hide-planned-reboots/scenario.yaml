intent: Planned reboots must notify nobody, also across the reboot of the local node, while proxroll's own alerts still do
world: three-nodes
alertmanager: 192.0.2.9:9093
due: [pve1, pve2]
guests:
  201: { kind: lxc, name: moves, on: pve2 }
config: { alertmanager: 'http://192.0.2.9:9093' }
do:
  - { when: pve2 goes down, alertmanager: receives, alert: ProxrollRunLong, instance: 'pve2:9100', for: 1m }
  - { when: pve1 is asked to reboot, node: pve1, returns-after: 25m }
expect:
  run: finished
  nodes: { pve1: { reboots: 1 }, pve2: { reboots: 1 } }
