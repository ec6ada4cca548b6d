intent: Guests with disks on a NAS must be shut down for its turn where their policy lets them, and run again once it is proven
world: three-nodes
due: []
storages: { nas: { type: nfs, server: 192.0.2.5 } }
guests:
  104: { name: shop, on: pve2, storage: nas }
  105: { name: db, on: pve3, storage: nas, kind: lxc }
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
    services: [smbd.service]
config:
  guests: { policy: { 104: shutdown, 105: restart } }
  machines: { nas: { kind: omv, host: 192.0.2.5 } }
expect:
  run: finished
  guests: { each: { running: true } }
