intent: A guest that is broken right after its upgrade must be restarted and verified at once, not after the nodes
world: three-nodes
due: [pve2]
guests:
  120:
    kind: lxc
    name: app
    on: pve2
    inside:
      pending: [{ name: containerd.io, from: 2.1.5-1, to: 2.2.0-1, stops-containers: true }, { name: libc6, from: 2.41-11, to: 2.41-12 }]
      containers: [app]
config: { guests: { patch: { 120: { name: app, snapshot: false } } } }
expect: { run: finished }
