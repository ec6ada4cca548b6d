intent: A drain must not restart a further container while a blocking alert fires
world: three-nodes
due: [pve2]
alertmanager: 192.0.2.9:9093
guests: { 120: { kind: lxc, name: wiki, on: pve2, memory: 1GiB } }
config: { limits: { moves_at_once: 1 }, alertmanager: { server: 'http://192.0.2.9:9093', wait_for: [DiskFailing] } }
do:
  - { when: guest 102 starts moving, alertmanager: receives, alert: DiskFailing, instance: 'pve3:9100', for: 5m }
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }
