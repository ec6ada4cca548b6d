intent: A guest must not be shut down for its NAS while it provides the storage for a running guest
world: three-nodes
due: []
storages: { nas: { type: nfs, server: 192.0.2.5 }, tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: files, on: pve2, storage: nas }
  101: { storage: tank }
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
    services: [smbd.service]
config:
  guests: { policy: { 110: shutdown } }
  machines: { nas: { kind: omv, host: 192.0.2.5 } }
expect:
  run: finished
  guests: { each: { running: true, interruptions: 0 } }
