intent: A new containerd that cannot start Docker's containers must be noticed in the same run, and be undone before the next guest gets it
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: apps
    on: pve2
    inside: { pending: [{ name: containerd.io, from: 2.1.5-1, to: 2.2.0-1 }], containers: [immich, paperless], loses-services: [immich, paperless] }
  121:
    kind: lxc
    name: more
    on: pve3
    inside: { pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-3+deb13u1 }], containers: [gitea] }
config:
  guests: { patch: { 120: { name: apps, snapshot: true }, 121: { name: more, snapshot: false } } }
expect:
  run: finished
