intent: A storage must not be waited for before the HA manager may start the guest again that serves it and that was stopped for the reboot
world: three-nodes
due: [pve2]
storages: { nas: { type: nfs, served-by: 102 } }
guests: { 102: { name: nas, ha: { state: started }, tags: [nas] } }
config: { guests: { policy: { tag:nas: shutdown } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }
