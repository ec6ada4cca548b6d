intent: A guest that is still running 30 minutes after its restart was requested must be reported as one that may still stop
world: three-nodes
due: []
guests:
  120:
    name: shop
    on: pve2
    config: { agent: '1' }
    shutdown-time: 40m
    inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service] }
config: { guests: { patch: { 120: { name: shop, snapshot: true } } } }
expect: { run: finished, takes: [{ from: 'stopped on pve2', to: 'may still do so', between: [30m, 31m] }] }
