intent: A guest that gets a version which was rejected during its upgrade must be verified, and reported as failed
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: apps
    on: pve2
    inside:
      pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-3 }]
config:
  guests: { patch: { 120: { name: apps, snapshot: false } } }
do:
  - { when: +2s after guests/ct 120 (apps)/upgrade started, person: rejects, package: curl, version: 8.14.1-3 }
expect:
  run: finished
