intent: A guest that was upgraded before the nodes must be restarted and verified in the second window, whatever its repository does meanwhile
world: three-nodes
due: [pve2, pve3]
guests:
  201: { kind: lxc, name: app, on: pve2, inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service] } }
  202: { kind: lxc, name: wiki, on: pve3, inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], services: [nginx.service] } }
config: { guests: { patch: { 201: { name: app, snapshot: false }, 202: { name: wiki, snapshot: false } } }, windows: ['sun 04:00-04:32', 'sun 14:00-15:30'], time_zone: UTC }
do:
  - { when: pve3 goes down, node: pve3, returns-after: 15m }
  - { when: +5h after run paused, apt: repository-moves, on: ['ct 201 (app)', 'ct 202 (wiki)'], packages: [{ name: curl, to: '3' }] }
  - { when: +586m after run paused, person: lets-timer-start }
expect:
  run: finished
