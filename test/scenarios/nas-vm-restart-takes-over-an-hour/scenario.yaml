intent: The consumers of a NAS VM must stay stopped and be reported while its restart is still shutting it down
world: three-nodes
due: []
storages: { tank: { type: cifs, served-by: 110 } }
guests:
  104: { name: shop, on: pve3, storage: tank }
  110:
    name: nas
    on: pve2
    shutdown-time: 5h
    config: { agent: '1' }
    inside: { product: omv, pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }], services: [smbd.service, nginx.service] }
config: { guests: { policy: { 104: shutdown } }, machines: { nas: { kind: omv, vmid: 110, name: nas, snapshot: true } } }
expect: { run: finished, guests: { 104: { running: false } } }
