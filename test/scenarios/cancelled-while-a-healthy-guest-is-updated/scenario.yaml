intent: A cancelled run must verify a changed guest that needs no restart, and delete its snapshot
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
      update-command: { for: 2m }
config: { guests: { patch: { 120: { name: shop, snapshot: true, update: update } } } }
do: [ { when: +30s after guests/vm 120 (shop)/update-app started, person: stops } ]
expect:
  run: abandoned
  guests: { 120: { interruptions: 0 }, each: { running: true, at-home: true } }
