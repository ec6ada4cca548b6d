intent: A guest whose updates changed in the middle of its turn must get them once they are accepted
world: three-nodes
due: []
approved: shown
guests:
  120:
    name: shop
    on: pve2
    config: { agent: '1' }
    inside: { pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }], services: [nginx.service] }
config:
  guests: { patch: { 120: { name: shop, snapshot: true } } }
  timer: approved-plans
  windows: [sun 04:00-04:45, sun 14:00-16:30]
  time_zone: UTC
do:
  - when: guests/vm 120 (shop)/fetch started
    clock: jumps
    by: 50m
  - when: +1h after run paused
    apt: repository-moves
    on: [vm 120 (shop)]
    packages: [{ name: curl, to: '99' }]
  - when: +2h after run paused
    person: refreshes-lists
    node: vm 120 (shop)
  - when: +552m after run paused
    person: lets-timer-start
  - when: +5m after run paused
    only: 2nd
    person: accepts
    findings: [plan/92033ecba3c9]
expect:
  run: finished
  guests: { 120: { running: true, interruptions: 1 } }
