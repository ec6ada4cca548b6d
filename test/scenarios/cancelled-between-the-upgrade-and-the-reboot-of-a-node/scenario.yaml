intent: A cancelled run must name the node that it has upgraded but not rebooted
world: three-nodes
due: [ pve2 ]
alertmanager: 192.0.2.9:9093
config:
  alertmanager: { server: http://192.0.2.9:9093, wait_for: [ DiskFailing ] }
  guests: { policy: { 102: shutdown } }
do:
  - when: package libc6 changes on pve2
    alertmanager: receives
    alert: DiskFailing
    instance: nas:9100
    for: 1h
  - { when: +5m after package libc6 changes on pve2, person: stops }
expect:
  run: abandoned
  nodes: { pve2: { reboots: 0, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
