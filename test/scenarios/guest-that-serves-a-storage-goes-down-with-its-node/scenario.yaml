intent: A storage must not be waited for before the run has started the guest that serves it again, which may go down with its node and does not start with it
world: three-nodes
due: [pve2]
storages: { nas: { type: nfs, served-by: 102 } }
guests: { 102: { name: nas, on-boot: false, config: { hostpci0: '0000:01:00.0' }, tags: [nas] } }
config: { guests: { policy: { tag:nas: leave } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
