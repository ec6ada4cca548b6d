intent: A run that is cancelled while it is paused must verify the guest that it has changed, and roll it back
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
do:
  - { when: +30s after guests/vm 120 (shop)/update-app started, person: pauses }
  - { when: +2m after run paused, person: abandons }
expect:
  run: abandoned
  guests: { 120: { interruptions: 1 }, each: { running: true, at-home: true } }
