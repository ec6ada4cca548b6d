intent: An HA guest that its rule would bring back at once must not be left to a manager that may pick a node without its replica
world: three-nodes
due: [pve2]
storages: { tank: { type: zfspool, shared: false } }
guests: { 102: { storage: tank, disk: 20GiB, ha: { state: started }, replicas: { pve3: { age: 5m } } } }
ha: { rules: [{ services: ['vm:102'], nodes: [pve2] }] }
expect:
  run: blocked
  nodes: { pve2: { reboots: 0 } }
  guests: { each: { running: true, interruptions: 0 } }
