intent: Stopped containers with start_if_stopped must be patched or rolled back, and be stopped afterwards
world: three-nodes
due: []
guests:
  120: { kind: lxc, name: game, on: pve2, status: stopped, on-boot: false, inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service] } }
  121:
    kind: lxc
    name: fragile
    on: pve3
    status: stopped
    on-boot: false
    tags: [spare]
    inside: { pending: [{ name: systemd, from: 257.7-1, to: 257.8-1 }], services: [nginx.service], loses-services: [nginx.service] }
  122: { kind: lxc, name: current, on: pve1, status: stopped, on-boot: false, tags: [spare], inside: {} }
  123: { kind: lxc, name: retired, on: pve1, status: stopped, on-boot: false, inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service] } }
config: { guests: { patch: { type:ct: true, game: { start_if_stopped: true }, tag:spare: { start_if_stopped: true } } } }
expect:
  run: finished
  guests: { 120: { running: false }, 121: { running: false }, 122: { running: false }, 123: { running: false, interruptions: 0 } }
