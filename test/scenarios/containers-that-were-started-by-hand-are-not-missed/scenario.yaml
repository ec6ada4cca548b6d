intent: A container without a restart policy ends with its guest, and must be started again
world: three-nodes
due: []
guests:
  120:
    name: build
    on: pve2
    config: { agent: '1' }
    inside:
      pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }]
      services: [docker.service]
      containers: [registry, job-4711, web.1.2onlllux6w6haprqyjpzyx2fz]
      started-by-hand: [job-4711]
config: { guests: { patch: { 120: { name: build, snapshot: true } } } }
expect:
  run: finished
  guests: { 120: { running: true, interruptions: 1 } }
