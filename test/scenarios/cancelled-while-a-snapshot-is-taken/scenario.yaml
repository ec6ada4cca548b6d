intent: A cancelled run must delete the snapshot of a guest that it has not changed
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
do: [ { when: +2s after guests/vm 120 (shop)/snapshot started, person: stops } ]
expect:
  run: abandoned
  guests: { 120: { interruptions: 0 }, each: { running: true, at-home: true } }
