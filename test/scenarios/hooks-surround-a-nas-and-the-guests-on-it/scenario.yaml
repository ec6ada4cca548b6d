intent: A guest's hooks must surround the shutdown that its storage server causes, inside the hooks of that server
world: three-nodes
due: []
nodes:
  pve1:
    files:
      /usr/local/sbin/note: |
        #!/bin/sh
        echo $PROXROLL_KIND $PROXROLL_NAME $PROXROLL_NODE $PROXROLL_CAUSE
storages: { nas: { type: nfs, server: 192.0.2.5 } }
guests:
  104: { name: shop, on: pve2, storage: nas }
machines:
  192.0.2.5:
    name: nas
    product: omv
    pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }]
    services: [smbd.service]
config:
  guests: { policy: { 104: shutdown } }
  machines: { nas: { kind: omv, host: 192.0.2.5 } }
  hooks:
    server: { for: machines, only: [nas], before: /usr/local/sbin/note, after: /usr/local/sbin/note }
    shop: { for: guests, only: [104], before: /usr/local/sbin/note, after: /usr/local/sbin/note }
expect:
  run: finished
  guests: { each: { running: true } }
