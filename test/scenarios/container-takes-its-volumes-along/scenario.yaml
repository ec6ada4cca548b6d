intent: A container on local storage must move with its volumes where its policy says so
world: three-nodes
due: [pve2]
guests: { 102: { on: pve1 }, 120: { kind: lxc, name: dns, on: pve2, memory: 1GiB, storage: local, disk: 4GiB } }
config: { guests: { policy: { all: migrate-with-disks } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 120: { interruptions: 2 } }
