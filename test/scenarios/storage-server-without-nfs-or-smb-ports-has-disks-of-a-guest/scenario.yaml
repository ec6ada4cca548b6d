intent: Guests must be shut down for the server of their disks, whichever protocol it uses
world: three-nodes
due: []
storages: { nas: { type: nfs, server: 192.0.2.5 } }
guests:
  104: { name: shop, on: pve2, storage: nas }
machines:
  192.0.2.5:
    name: nas
    pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
config:
  guests: { policy: { 104: shutdown } }
  machines: { nas: { kind: linux, host: 192.0.2.5 } }
expect:
  run: finished
  guests: { each: { running: true }, 104: { interruptions: 1 } }
