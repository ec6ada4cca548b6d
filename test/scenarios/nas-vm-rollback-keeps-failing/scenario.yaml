intent: The consumers of a NAS VM whose rollback has failed must stay stopped, without attempts to start them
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
  - { when: start, guest: 110, fails-next: rollback, times: 9 }
expect: { run: finished, guests: { 110: { running: false, lock: rollback }, 104: { running: false } } }
