intent: A NAS VM that fails to start after its restart must run and be online before a guest on the same node whose disks are there
world: three-nodes
due: []
storages: { tank: { type: cifs, served-by: 110 } }
guests:
  104: { name: shop, on: pve2, storage: tank }
  110:
    name: nas
    on: pve2
    config: { agent: '1' }
    inside:
      product: omv
      pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
      services: [smbd.service]
config:
  guests: { policy: { 104: shutdown } }
  machines: { nas: { kind: omv, vmid: 110, name: nas, snapshot: false } }
do:
  - when: machines/vm 110 (nas)/restart started
    guest: 110
    does: fails-to-start
  - when: +8m after machines/vm 110 (nas)/restart started
    guest: 110
    does: starts-again
expect:
  run: finished
  guests: { each: { running: true }, 104: { interruptions: 1 } }
