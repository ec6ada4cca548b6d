intent: An alert that a node's reboot has caused and that persists must be sent, and must pause the run before the next node
world: three-nodes
alertmanager: 192.0.2.9:9093
due: [pve2, pve3]
config: { alertmanager: { server: 'http://192.0.2.9:9093', wait_for: [DiskFailing] } }
do:
  - { when: pve3 comes up, alertmanager: receives, alert: DiskFailing, instance: 'pve3:9100', for: 5h }
expect:
  run: paused
  nodes: { pve3: { reboots: 1 }, pve2: { reboots: 0 } }
