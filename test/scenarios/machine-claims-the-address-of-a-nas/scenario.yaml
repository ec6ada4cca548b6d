intent: Guests with disks on a NAS must not be shut down for another machine that says it has the address of that NAS
world: three-nodes
due: []
storages: { nas: { type: nfs, server: 192.0.2.5 } }
guests:
  104: { name: shop, on: pve2, storage: nas }
machines:
  192.0.2.5:
    name: nas
    product: omv
    services: [smbd.service]
  192.0.2.6:
    name: attic
    product: omv
    also-at: [192.0.2.5]
    pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
    services: [smbd.service]
config:
  guests: { policy: { 104: shutdown } }
  machines: { nas: { kind: omv, host: 192.0.2.5 }, attic: { kind: omv, host: 192.0.2.6 } }
expect:
  run: finished
  guests: { each: { running: true } }
