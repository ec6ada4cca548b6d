intent: A guest that went down with its node and could not start with it, because another serves its disk, must be started by the run
world: three-nodes
due: [pve2]
storages: { nas: { type: nfs, served-by: 105 } }
guests:
  102: { storage: nas }
  105: { on: pve2, name: nas, config: { hostpci0: '0000:01:00.0' } }
config: { guests: { policy: { 102: leave, 105: leave } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
