intent: A NAS VM with a snapshot must serve its guests during a pause, and be restarted only after they are down again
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
  machines: { nas: { kind: omv, vmid: 110, name: nas, snapshot: true } }
do:
  - when: +6s after machines/vm 110 (nas)/upgrade started
    person: pauses
  - when: +10m after run paused
    person: resumes
expect:
  run: finished
  guests: { each: { running: true }, 104: { interruptions: 2 }, 110: { interruptions: 1 } }
