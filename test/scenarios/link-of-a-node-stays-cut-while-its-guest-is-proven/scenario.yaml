intent: A guest must keep what it has written when its node cannot be reached for longer than its proof may take
world: three-nodes
due: []
guests:
  120:
    name: shop
    on: pve2
    config: { agent: '1' }
    inside: { pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-3+deb13u1 }] }
  121:
    name: mail
    on: pve3
    config: { agent: '1' }
    shutdown-time: 2m
    inside: { pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }] }
config: { limits: { guests_at_once: 1 }, guests: { patch: { 120: { name: shop, snapshot: true }, 121: { name: mail, snapshot: false } } } }
do:
  - { when: guests/vm 120 (shop)/prove started, node: pve2, link: cut }
  - { when: +21m after guests/vm 120 (shop)/prove started, node: pve2, link: mended }
expect:
  run: finished
  guests: { 120: { running: true, interruptions: 0 }, 121: { running: true, interruptions: 1 } }
