intent: An approved guest must not wait for a half-upgraded node that it does not depend on
world: three-nodes
days: 1
approved: stored
guests:
  120: { kind: lxc, name: dns, on: pve1, memory: 1GiB, inside: { pending: [{ name: nano, from: 8.4-1, to: 8.4-2 }] } }
  121: { kind: lxc, name: wiki, on: pve3, memory: 1GiB, inside: { pending: [{ name: nano, from: 8.4-1, to: 8.4-2 }] } }
config:
  time_zone: UTC
  guests: { patch: { 'type:ct': { snapshot: false } }, policy: { wiki: leave } }
  schedules:
    monthly: { schedule: first sunday 05:00, timer: approved-plans }
do:
  - { when: start, apt: failing-postinst, on: pve3, package: qemu-server }
  - { when: +1h after run paused, person: mends-dpkg, node: pve3 }
  - { when: +2h after run paused, person: resumes }
expect:
  run: finished
  guests: { 120: { packages-pending: 0 }, 121: { packages-pending: 0 } }
