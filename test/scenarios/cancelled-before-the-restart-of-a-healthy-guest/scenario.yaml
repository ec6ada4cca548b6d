intent: A cancelled run must verify a changed guest, leave it without its restart, and name the snapshot that stays
world: three-nodes
due: []
guests:
  120:
    name: shop
    on: pve2
    config: { agent: "1" }
    inside:
      pending: [ { name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 } ]
      services: [ nginx.service ]
      update-command: { for: 2m }
config: { guests: { patch: { 120: { name: shop, snapshot: true, update: update } } } }
do: [ { when: guests/vm 120 (shop)/update-app started, person: stops } ]
expect:
  run: abandoned
  guests: { 120: { interruptions: 0 }, each: { running: true, at-home: true } }
