intent: Where two machines say that they have the address at which disks of guests lie, neither must be restarted and no guest be shut down for it
world: three-nodes
due: []
storages: { nas: { type: nfs, server: 192.0.2.9 } }
guests:
  104: { name: shop, on: pve2, storage: nas }
machines:
  192.0.2.5:
    name: nas1
    product: omv
    also-at: [192.0.2.9]
    pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
    services: [smbd.service]
  192.0.2.6:
    name: nas2
    product: omv
    also-at: [192.0.2.9]
    pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
    services: [smbd.service]
config:
  guests: { policy: { 104: shutdown } }
  machines: { nas1: { kind: omv, host: 192.0.2.5 }, nas2: { kind: omv, host: 192.0.2.6 } }
expect:
  run: finished
  guests: { each: { running: true } }
