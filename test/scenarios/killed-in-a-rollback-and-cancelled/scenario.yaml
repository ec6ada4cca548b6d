intent: A cancellation must finish a rollback that an earlier process has planned
world: three-nodes
due: []
guests:
  120:
    name: shop
    on: pve2
    config: { agent: "1" }
    inside:
      pending: [ { name: curl, from: "1", to: "2" } ]
      services: [ nginx.service ]
      update-command: { for: 2m, breaks: [ nginx.service ] }
config: { guests: { patch: { 120: { name: shop, snapshot: true, update: update } } } }
do:
  - { when: +5s after guests/vm 120 (shop)/shut-down started, kill: agent }
  - { when: +2m after guests/vm 120 (shop)/shut-down started, person: abandons }
expect:
  run: abandoned
  guests: { 120: { interruptions: 1 }, each: { running: true, at-home: true } }
