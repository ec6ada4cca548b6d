intent: The hook of a guest that is rolled back after a cancellation must be told that the update failed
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
      hangs-once-upgraded: true
config:
  guests: { patch: { 120: { name: shop, snapshot: true } } }
  hooks:
    run: { for: run, before: /usr/local/sbin/note, after: /usr/local/sbin/note }
    nodes: { for: nodes, before: /usr/local/sbin/note, after: /usr/local/sbin/note }
    guests: { for: guests, before: /usr/local/sbin/note, after: /usr/local/sbin/note }
    machines: { for: machines, before: /usr/local/sbin/note, after: /usr/local/sbin/note }
nodes: { pve1: { files: { /usr/local/sbin/note: "#!/bin/sh\necho ok" } } }
do: [ { when: +3m after guests/vm 120 (shop)/restart started, person: stops } ]
expect: { run: abandoned, guests: { each: { running: true, at-home: true } } }
