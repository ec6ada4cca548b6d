intent: A resumed run must wait for a new client of a NAS before it shuts down the guests whose disks are there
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
    work: [{ writer: alice, of: /srv/data/x, after: 8m, for: 30m }]
config:
  guests: { policy: { 104: shutdown, 105: shutdown } }
  machines: { nas: { kind: omv, host: 192.0.2.5 } }
do:
  - when: +61s after machines/nas/quiet started
    person: pauses
  - when: +10m after run paused
    person: resumes
expect:
  run: finished
  guests: { 104: { running: true, interruptions: 1 }, 105: { running: true, interruptions: 1 } }
