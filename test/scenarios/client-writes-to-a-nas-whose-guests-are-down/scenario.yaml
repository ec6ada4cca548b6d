intent: Guests that are down for their NAS must start again within minutes if a client keeps it busy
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
    work: [{ writer: alice, of: /srv/data/x, after: 80s, for: 3h }]
config:
  guests: { policy: { 104: shutdown, 105: shutdown } }
  machines: { nas: { kind: omv, host: 192.0.2.5 } }
expect:
  run: finished
  guests: { 104: { running: true, interruptions: 1 }, 105: { running: true, interruptions: 1 } }
  takes: [{ from: 'vm 104 (shop) stopped on pve2', to: 'undone: vm 104', between: [10m, 12m] }]
