intent: A run with an approved plan must pause before it installs other updates in a guest in the second window
world: three-nodes
due: [pve2, pve3]
approved: shown
guests:
  201: { kind: lxc, name: app, on: pve1, inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
config: { guests: { patch: { 201: { name: app, snapshot: false } } }, windows: ['sun 04:00-04:30', 'sun 14:00-15:30'], time_zone: UTC }
do:
  - { when: pve3 goes down, node: pve3, returns-after: 15m }
  - { when: +5h after run paused, apt: repository-moves, on: ['ct 201 (app)'], packages: [{ name: curl, to: '3' }] }
  - { when: +6h after run paused, person: refreshes-lists, node: 'ct 201 (app)' }
  - { when: +586m after run paused, person: lets-timer-start }
expect:
  run: paused
  pause: plan.moved
