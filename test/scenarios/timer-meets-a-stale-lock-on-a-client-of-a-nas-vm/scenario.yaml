intent: The clients of a NAS VM must keep running if a locked client on another node prevents the reboot
world: three-nodes
due: [pve2, pve3]
trigger: timer
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: truenas, on: pve2, storage: local }
  101: { storage: tank }
  102: { storage: tank }
  103: { storage: tank, lock: backup }
config: { guests: { policy: { all: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 0, packages-pending: 0 }, pve3: { reboots: 0, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true, interruptions: 0 } }
