intent: A monthly run that waits for its next window must not keep the nightly schedule from patching for weeks
world: three-nodes
days: 8
nodes:
  pve2: { boot-time: 15m }
  pve3: { boot-time: 15m }
guests:
  120: { kind: lxc, name: dns, on: pve1, memory: 1GiB, inside: { pending: [{ name: nano, from: 8.4-1, to: 8.4-2 }] } }
config:
  time_zone: UTC
  guests: { patch: { 'type:ct': { snapshot: false } } }
  schedules:
    containers: { schedule: 'mon,tue 03:00', targets: ['type:ct'] }
    monthly: { schedule: 'first sunday 05:00', windows: ['sun 05:00-05:40'], stages: [nodes] }
expect:
  run: finished
  guests: { 120: { packages-pending: 0 } }
