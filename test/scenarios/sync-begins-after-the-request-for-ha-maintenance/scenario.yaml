intent: An HA container whose sync begins after the last check must be waited for, and not be called unwilling
world: two-nodes
due: [pve2]
quorum: { qdevice: { votes: 1, connected: true } }
nodes: { pve1: { memory: 64GiB }, pve2: { memory: 64GiB } }
storages: { tank: { type: zfspool, shared: false } }
guests:
  140: { kind: lxc, name: app, on: pve2, memory: 2GiB, storage: tank, disk: 200GiB, ha: { state: started }, replicas: { pve1: { age: 5m } } }
do:
  - when: pve/pve2/maintenance-on done
    guest: 140
    replicates-for: 3m
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { each: { running: true, at-home: true } }
