intent: A closing window must end the wait for a client of a NAS, and start the guests that are down for it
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
    work: [{ writer: alice, of: /srv/data/x, after: 80s, for: 100m }]
config:
  guests: { policy: { 104: shutdown, 105: shutdown } }
  machines: { nas: { kind: omv, host: 192.0.2.5 } }
  windows: [sun 04:00-04:45, sun 14:00-16:30]
  time_zone: UTC
do:
  - when: +2m after guest 104 stops
    clock: jumps
    by: 50m
expect:
  run: paused
  pause: window.closed
  guests: { 104: { running: true, interruptions: 1 }, 105: { running: true, interruptions: 1 } }
