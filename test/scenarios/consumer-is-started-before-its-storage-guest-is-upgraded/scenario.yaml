intent: A guest must not be upgraded if a guest whose disks it stores has been started since the plan was made
world: three-nodes
due: []
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { kind: lxc, name: files, on: pve2, memory: 1GiB, storage: local, inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }] } }
  111: { name: late, on: pve3, storage: tank, status: stopped }
config: { guests: { patch: { 110: { name: files, snapshot: true } } } }
do:
  - { when: guests/ct 110 (files)/look started, person: starts-guest, guest: 111 }
expect:
  run: finished
  guests: { each: { running: true, interruptions: 0 }, 110: { packages-pending: 1 } }
