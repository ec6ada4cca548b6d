intent: A run that is killed while the lists of a guest are refreshed in another maintenance window must go on with that
world: three-nodes
due: [pve2, pve3]
guests:
  120:
    name: shop
    on: pve1
    config: { agent: '1' }
    inside: { pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-3+deb13u1 }] }
config: { windows: ['sun 04:00-04:12', 'sun 05:00-09:00'], time_zone: UTC, guests: { patch: { 120: { name: shop, snapshot: false } } } }
do:
  - { when: +1h after run paused, person: resumes }
  - { when: guests/vm 120 (shop)/refresh started, only: 2nd, kill: agent, restart-after: 1m }
expect:
  run: finished
  guests: { 120: { running: true } }
