intent: Guests must get the updates that are available in the second window, also a guest that had none in the first
world: three-nodes
due: [pve2, pve3]
guests:
  201: { kind: lxc, name: app, on: pve1, inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
  202: { kind: lxc, name: wiki, on: pve1, inside: {} }
config: { guests: { patch: { 201: { name: app, snapshot: false }, 202: { name: wiki, snapshot: false } } }, windows: ['sun 04:00-04:30', 'sun 14:00-15:30'], time_zone: UTC }
do:
  - { when: pve3 goes down, node: pve3, returns-after: 15m }
  - { when: +5h after run paused, apt: repository-moves, on: ['ct 201 (app)', 'ct 202 (wiki)'], packages: [{ name: curl, to: '3' }] }
  - { when: +586m after run paused, person: lets-timer-start }
expect:
  run: finished
