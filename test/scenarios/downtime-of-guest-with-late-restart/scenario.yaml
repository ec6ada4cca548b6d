intent: A guest that stops only after its restart has timed out must appear in the downtime
world: three-nodes
due: []
storages: { tank: { type: cifs, served-by: 110 } }
guests:
  104: { name: shop, on: pve3, storage: tank }
  110:
    name: nas
    on: pve2
    shutdown-time: 45m
    config: { agent: '1' }
    inside: { product: omv, pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }], services: [smbd.service, nginx.service] }
config: { guests: { policy: { 104: shutdown } }, machines: { nas: { kind: omv, vmid: 110, name: nas, snapshot: true } } }
expect: { run: finished }
