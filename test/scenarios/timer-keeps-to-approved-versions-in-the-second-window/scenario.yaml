intent: In the second window, an approved run must install the approved versions that are still available, and no newer ones
world: three-nodes
due: [pve2, pve3]
trigger: timer
approved: stored
guests:
  201: { kind: lxc, name: app, on: pve1, inside: { pending: [{ name: curl, from: '1', to: '2' }, { name: nano, from: '1', to: '2' }] } }
config: { timer: approved-plans, guests: { patch: { 201: { name: app, snapshot: false } } }, windows: ['sun 04:00-04:30', 'sun 14:00-15:30'], time_zone: UTC }
do:
  - { when: pve3 goes down, node: pve3, returns-after: 15m }
  - { when: +5h after run paused, apt: repository-moves, on: ['ct 201 (app)'], packages: [{ name: curl, to: '3' }], drops-older: true }
  - { when: +5h after run paused, apt: repository-moves, on: [pve2], packages: [{ name: pve-manager, to: 9.1.99 }] }
  - { when: +6h after run paused, person: refreshes-lists, node: pve2 }
  - { when: +586m after run paused, person: lets-timer-start }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 1 } }
