intent: A cancelled run must bring a NAS back online before it starts the guests whose disks are there
world: three-nodes
due: []
storages: { nas: { type: cifs, server: 192.0.2.5 } }
guests:
  104: { name: shop, on: pve2, storage: nas }
  105: { name: blog, on: pve3, storage: nas }
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
    services: [smbd.service]
config:
  guests: { policy: { 104: shutdown, 105: shutdown } }
  machines: { nas: { kind: omv, host: 192.0.2.5 } }
do:
  - when: machines/nas/close started
    person: stops
expect:
  run: abandoned
  guests: { 104: { running: true, interruptions: 1 }, 105: { running: true, interruptions: 1 } }
