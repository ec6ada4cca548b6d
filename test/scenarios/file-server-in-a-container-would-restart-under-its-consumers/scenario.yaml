intent: A container that serves the disks of running guests must not be restarted in order to migrate
world: three-nodes
due: [pve2]
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { kind: lxc, name: files, on: pve2, memory: 1GiB }
  101: { storage: tank }
expect:
  run: blocked
  guests: { each: { running: true, interruptions: 0 } }
