intent: HA maintenance must not begin while a guest has not reached its only replica, because the manager would then try the other node
world: three-nodes
due: [pve2]
storages: { tank: { type: zfspool, shared: false } }
guests: { 102: { storage: tank, disk: 20GiB, ha: { state: started }, replicas: { pve3: { age: 5m } } } }
do:
  - when: run began
    guest: 102
    does: refuses-migration
expect:
  run: paused
  nodes: { pve2: { reboots: 0, maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
