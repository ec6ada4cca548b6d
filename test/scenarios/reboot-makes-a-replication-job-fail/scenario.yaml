intent: A replication job that falls due while its target reboots must be started again, and be named in the result
world: three-nodes
due: [pve2]
storages: { tank: { type: zfspool, shared: false } }
guests: { 140: { kind: lxc, on: pve3, memory: 1GiB, storage: tank, replicas: { pve2: { age: 13m } } } }
expect:
  run: finished
  guests: { each: { running: true, at-home: true, interruptions: 0 } }
