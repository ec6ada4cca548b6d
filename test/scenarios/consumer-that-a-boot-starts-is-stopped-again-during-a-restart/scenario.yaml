intent: A consumer that its node's boot starts must be shut down again while its storage server is still restarting
world: three-nodes
due: []
storages: { tank: { type: cifs, served-by: 110 } }
guests:
  104: { name: shop, on: pve3, storage: tank }
  110:
    name: nas
    on: pve2
    shutdown-time: 15m
    config: { agent: '1' }
    inside: { product: omv, pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }], services: [smbd.service, nginx.service] }
nodes: { pve1: { files: { /usr/local/sbin/pool: '#!/bin/sh' } } }
config:
  guests: { policy: { 104: shutdown } }
  machines: { nas: { kind: omv, vmid: 110, name: nas, snapshot: true } }
  hooks: { pool: { for: guests, only: [104], before: /usr/local/sbin/pool, after: /usr/local/sbin/pool } }
do:
  - { when: +3m after machines/vm 110 (nas)/restart started, node: pve3, does: power-cycles }
expect: { run: finished, guests: { 104: { running: true }, 110: { running: true } } }
