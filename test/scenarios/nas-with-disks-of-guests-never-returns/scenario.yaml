intent: Guests must stay down and be reported if the NAS that stores their disks does not come back
world: three-nodes
due: []
storages: { nas: { type: nfs, server: 192.0.2.5 } }
guests:
  104: { name: shop, on: pve2, storage: nas }
  105: { name: blog, on: pve3, storage: nas }
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
    services: [smbd.service]
    hangs-once-upgraded: true
config:
  guests: { policy: { 104: shutdown, 105: shutdown } }
  machines: { nas: { kind: omv, host: 192.0.2.5 } }
expect:
  run: finished
  guests: { 104: { running: false }, 105: { running: false } }
