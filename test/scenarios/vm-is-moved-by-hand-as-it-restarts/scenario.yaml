intent: A VM that somebody wants to move while it goes down for its restart must run again, patched
world: three-nodes
due: []
guests:
  120:
    name: shop
    on: pve2
    config: { agent: '1' }
    shutdown-time: 2m
    inside: { pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }] }
config: { guests: { patch: { 120: { name: shop, snapshot: false } } } }
do:
  - { when: +30s after guests/vm 120 (shop)/restart started, guest: 120, is-moved-to: pve3 }
expect:
  run: finished
  guests: { 120: { running: true, interruptions: 1 } }
