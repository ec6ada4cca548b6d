intent: A cancelled run must verify a changed guest without its restart, roll it back, and tell its hook that it failed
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
config:
  guests: { patch: { 120: { name: shop, snapshot: true, update: update } } }
  hooks:
    run: { for: run, before: /usr/local/sbin/note, after: /usr/local/sbin/note }
    nodes: { for: nodes, before: /usr/local/sbin/note, after: /usr/local/sbin/note }
    guests: { for: guests, before: /usr/local/sbin/note, after: /usr/local/sbin/note }
    machines: { for: machines, before: /usr/local/sbin/note, after: /usr/local/sbin/note }
nodes: { pve1: { files: { /usr/local/sbin/note: "#!/bin/sh\necho ok" } } }
do: [ { when: guests/vm 120 (shop)/update-app started, person: stops } ]
expect:
  run: abandoned
  guests: { 120: { interruptions: 1 }, each: { running: true, at-home: true } }
