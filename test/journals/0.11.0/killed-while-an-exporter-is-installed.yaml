intent: When proxroll is killed while an exporter is installed, the exporter must be installed once and be seen up
world: three-nodes
due: []
machines:
  192.0.2.5: { name: nas }
guests:
  110: { kind: lxc, name: dns1, on: pve2, inside: { pending: [{ name: libc6, to: 2.41-13 }] } }
prometheus: { at: '192.0.2.9:9090', targets: ['192.0.2.5:9100', '10.98.0.110:9100', '10.99.0.11:9100', '192.0.2.5:9256'] }
config:
  guests: { patch: { 110: { name: dns1, snapshot: false } } }
  machines: { nas: { kind: linux, host: 192.0.2.5 } }
  exporters:
    node: { on: [nas, 110, pve1] }
    process: { on: [nas], listen: 192.0.2.0/24 }
  prometheus: http://192.0.2.9:9090
do:
  - { when: exporters/node exporter on nas/install started, kill: agent, restart-after: 5s }
expect:
  run: finished
