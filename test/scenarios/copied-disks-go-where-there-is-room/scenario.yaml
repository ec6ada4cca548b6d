intent: Two guests whose disks do not fit into one thin pool together must go to two nodes, whichever has more memory
world: three-nodes
due: [pve2]
config: { guests: { policy: { all: migrate-with-disks } } }
storages: { local-lvm: { type: lvmthin, total: 400GiB, used: 250GiB } }
nodes: { pve3: { memory: 256GiB } }
guests:
  101: { storage: local-lvm }
  103: { storage: local-lvm }
  102: { storage: local-lvm, disk: 90GiB }
  104: { on: pve2, storage: local-lvm, disk: 90GiB, memory: 4GiB }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true, interruptions: 0 } }
