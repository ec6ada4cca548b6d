intent: A guest that is restarting when the run is cancelled must still be verified and rolled back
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
      update-command: { for: 2m, breaks: [ nginx.service ] }
config: { guests: { patch: { 120: { name: shop, snapshot: true, update: update } } } }
do: [ { when: +3s after guests/vm 120 (shop)/restart started, person: stops } ]
expect:
  run: abandoned
  guests: { 120: { interruptions: 2 }, each: { running: true, at-home: true } }
