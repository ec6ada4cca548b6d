intent: An alert that begins after a node's reboot step has started must pause the run within that step's deadline
world: three-nodes
due: [pve2]
alertmanager: 192.0.2.9:9093
config: { alertmanager: { server: 'http://192.0.2.9:9093', wait_for: [DiskFailing] } }
do:
  - { when: pve/pve2/reboot started, alertmanager: receives, alert: DiskFailing, instance: 'nas:9100', for: 90m }
  - { when: +2h after run paused, person: resumes }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
  takes: [{ from: 'DiskFailing (nas:9100) fires', to: 'run paused', between: [9m, 11m] }]
