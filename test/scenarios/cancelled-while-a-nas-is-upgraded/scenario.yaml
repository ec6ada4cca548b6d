intent: A cancelled run must bring an upgraded NAS back online, verify it, and say that it was not restarted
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
    pending: [ { name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 } ]
    services: [ smbd.service ]
config:
  machines: { nas: { kind: omv, host: 192.0.2.5 } }
  guests: { policy: { 104: shutdown, 105: shutdown } }
do: [ { when: +2s after machines/nas/upgrade started, person: stops } ]
expect: { run: abandoned, guests: { each: { running: true, at-home: true } } }
