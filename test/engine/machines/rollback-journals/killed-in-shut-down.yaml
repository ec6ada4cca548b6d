intent: A run that is killed in the middle of a rollback must finish, and leave the guest running
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: apps
    on: pve2
    inside: { pending: [{ name: containerd.io, from: 2.1.5-1, to: 2.2.0-1 }], containers: [immich, paperless] }
config:
  guests: { patch: { 120: { name: apps, snapshot: true } } }
do:
  - { when: +3s after guests/ct 120 (apps)/shut-down started, kill: agent, restart-after: 1m }
expect:
  run: finished
  guests: { 120: { running: true } }
