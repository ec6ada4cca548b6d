intent: HA containers whose replicas form a ring must each go to their replica and come home, also on the node that runs proxroll
world: three-nodes
due: [pve1, pve2, pve3]
storages: { tank: { type: zfspool, shared: false } }
guests:
  141: { kind: lxc, on: pve1, memory: 1GiB, storage: tank, ha: { state: started }, replicas: { pve2: { age: 10m } } }
  142: { kind: lxc, on: pve2, memory: 1GiB, storage: tank, ha: { state: started }, replicas: { pve3: { age: 10m } } }
  143: { kind: lxc, on: pve3, memory: 1GiB, storage: tank, ha: { state: started }, replicas: { pve1: { age: 10m } } }
expect:
  run: finished
  nodes: { each: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { each: { running: true, at-home: true } }
