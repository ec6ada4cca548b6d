intent: A container that is restarted by its migration must pass its checks before the next node begins
world: three-nodes
guests:
  120: { kind: lxc, name: web, on: pve3, memory: 1GiB, inside: { services: [nginx.service], answers-after: 3h } }
config: { guests: { patch: { 120: { name: web, checks: ['tcp://:80'] } } } }
expect:
  run: paused
  pause: guest.unresponsive
  nodes: { pve1: { reboots: 0 } }
