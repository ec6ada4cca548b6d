intent: Packages must not change on a node while the HA manager copies a container off it, which is down meanwhile
world: three-nodes
due: [pve2]
guests: { 104: { kind: lxc, name: files, on: pve2, memory: 2GiB, ha: { state: started }, storage: local, disk: 20GiB } }
config: { guests: { policy: { 104: migrate-with-disks } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { each: { running: true, at-home: true } }
