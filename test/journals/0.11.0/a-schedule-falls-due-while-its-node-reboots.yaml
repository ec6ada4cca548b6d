intent: A schedule that falls due while the node that runs proxroll is rebooting must run afterwards
world: lone-node
days: 1
guests:
  120: { on-boot: true, inside: { pending: [{ name: nano, from: 8.4-1, to: 8.4-2 }] } }
config:
  time_zone: UTC
  guests: { policy: shutdown, patch: { 120: { name: dns, snapshot: false } } }
  schedules:
    nodes: { schedule: sun 05:00, stages: [nodes] }
    containers: { schedule: sun 05:10, targets: ['type:ct'] }
do:
  - { when: start, node: pve1, returns-after: 15m }
expect:
  run: finished
  nodes: { pve1: { reboots: 1, packages-pending: 0 } }
  guests: { 120: { packages-pending: 0 } }
