intent: A NAS must be left alone, and no guest be shut down for it, if a guest that the plan does not name has started on it
world: three-nodes
due: []
approved: shown
storages: { nas: { type: nfs, server: 192.0.2.5 } }
guests:
  104: { name: shop, on: pve2, storage: nas }
  105: { name: blog, on: pve3, storage: nas }
  106: { name: late, on: pve1, storage: nas, status: stopped }
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
    services: [smbd.service]
config:
  guests: { policy: { 104: shutdown, 105: shutdown, 106: shutdown } }
  machines: { nas: { kind: omv, host: 192.0.2.5 } }
do:
  - when: +20s after machines/nas/quiet started
    person: starts-guest
    guest: 106
expect:
  run: finished
  guests: { 104: { running: true, interruptions: 0 }, 105: { running: true, interruptions: 0 } }
