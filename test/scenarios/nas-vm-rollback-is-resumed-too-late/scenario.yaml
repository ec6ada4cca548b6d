intent: A NAS VM that was shut down for a rollback that is no longer allowed must start before its consumers
world: three-nodes
due: []
storages: { tank: { type: cifs, served-by: 110 } }
guests:
  104: { name: shop, on: pve3, storage: tank }
  110:
    name: nas
    on: pve2
    config: { agent: '1' }
    inside: { product: omv, pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }], services: [smbd.service, nginx.service], loses-services: [nginx.service] }
config: { guests: { policy: { 104: shutdown } }, machines: { nas: { kind: omv, vmid: 110, name: nas, snapshot: true } } }
do:
  - { when: +5s after machines/vm 110 (nas)/shut-down started, only: 1st, kill: agent, restart-after: 50m }
expect: { run: finished, guests: { each: { running: true } } }
