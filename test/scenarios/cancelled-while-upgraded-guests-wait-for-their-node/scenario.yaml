intent: Guests that were upgraded ahead of their node must be verified after a cancellation, once they run again
world: three-nodes
due: [pve2]
guests:
  120:
    kind: lxc
    name: web
    on: pve2
    inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service] }
  121:
    name: db
    on: pve2
    config: { agent: '1' }
    inside: { pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }] }
  122:
    kind: lxc
    name: ha
    on: pve2
    ha: {}
    inside: { pending: [{ name: systemd, from: 257.7-1, to: 257.8-1 }] }
  123:
    kind: lxc
    name: plain
    on: pve2
    inside: { pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-3+deb13u1 }] }
config:
  guests:
    policy: { 121: shutdown }
    patch: { 120: { name: web, snapshot: false }, 121: { name: db, snapshot: keep }, 122: { name: ha, snapshot: false }, 123: { name: plain, snapshot: false } }
do:
  - { when: pve/pve2/stop-guests started, person: stops }
expect: { run: abandoned, guests: { each: { running: true, at-home: true } } }
