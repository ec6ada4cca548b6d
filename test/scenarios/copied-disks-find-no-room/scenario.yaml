intent: Disks must not be copied to thin pools that they would fill, together or alone
world: three-nodes
due: [pve2]
config: { guests: { policy: { all: migrate-with-disks } } }
storages: { local-lvm: { type: lvmthin, total: 400GiB, used: 250GiB } }
guests:
  101: { storage: local-lvm }
  103: { storage: local-lvm }
  102: { storage: local-lvm, disk: 90GiB }
  104: { on: pve2, storage: local-lvm, disk: 90GiB, memory: 4GiB }
  105: { on: pve2, storage: local-lvm, disk: 90GiB, memory: 4GiB }
expect:
  run: blocked
  nodes: { pve2: { reboots: 0 } }
  guests: { each: { running: true, interruptions: 0 } }
