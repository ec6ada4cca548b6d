intent: A node must be whole although a storage is missing that a guest serves which the run itself stopped, as only then that guest is started
world: three-nodes
due: [pve2]
storages: { nas: { type: nfs, served-by: 102 } }
guests: { 102: { name: nas, on-boot: false, config: { hostpci0: '0000:01:00.0' }, tags: [nas] } }
config: { guests: { policy: { tag:nas: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
