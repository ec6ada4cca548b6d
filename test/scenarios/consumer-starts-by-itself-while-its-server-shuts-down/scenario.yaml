intent: A consumer that a power failure starts must be shut down again while the run tries to bring its storage server online, and the server must be started after its late stop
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
do:
  - { when: +33m after machines/vm 110 (nas)/restart started, node: pve3, does: power-cycles }
expect: { run: finished, guests: { 104: { running: true }, 110: { running: true } } }
