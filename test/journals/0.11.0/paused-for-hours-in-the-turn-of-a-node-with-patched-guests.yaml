intent: A run that is paused for hours before a node reboots must finish the patched guests of that node when it is resumed
world: three-nodes
due: [pve2]
guests:
  120:
    kind: lxc
    name: web
    on: pve2
    inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service] }
  121:
    name: sql
    on: pve2
    config: { agent: '1' }
    inside: { pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }] }
config:
  guests: { policy: { 121: shutdown }, patch: { 120: { name: web, snapshot: false }, 121: { name: sql, snapshot: keep } } }
do:
  - { when: pve/pve2/upgrade started, person: pauses }
  - { when: +8h after run paused, person: resumes }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
