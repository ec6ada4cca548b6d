intent: A half-upgraded node must keep only its own guests unpatched, until its run is resumed
world: three-nodes
days: 3
guests:
  120: { kind: lxc, name: dns, on: pve1, memory: 1GiB, inside: { pending: [{ name: nano, from: 8.4-1, to: 8.4-2 }] } }
  121: { kind: lxc, name: wiki, on: pve3, memory: 1GiB, inside: { pending: [{ name: nano, from: 8.4-1, to: 8.4-2 }] } }
config:
  time_zone: UTC
  guests: { patch: { 'type:ct': { snapshot: false } }, policy: { wiki: leave } }
  schedules:
    nightly: { schedule: daily 03:00, targets: ['type:ct'] }
    monthly: { schedule: first sunday 05:00, stages: [nodes] }
do:
  - { when: start, apt: failing-postinst, on: pve3, package: qemu-server }
  - { when: +30h after run paused, person: mends-dpkg, node: pve3 }
  - { when: +31h after run paused, person: resumes }
expect:
  run: finished
  guests: { 120: { packages-pending: 0 }, 121: { packages-pending: 0 } }
