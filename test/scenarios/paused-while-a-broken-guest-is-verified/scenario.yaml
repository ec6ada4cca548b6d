intent: A request to pause must not interrupt the verification and the rollback of a changed guest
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
do: [ { when: +20s after guests/vm 120 (shop)/prove started, person: pauses } ]
expect: { run: finished, guests: { 120: { interruptions: 1 }, each: { running: true, at-home: true } } }
