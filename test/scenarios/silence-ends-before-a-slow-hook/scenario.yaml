intent: The silence of a guest that has failed must end at once, and not only when its slow "after" command has ended
world: three-nodes
alertmanager: 192.0.2.9:9093
due: []
nodes: { pve1: { files: { /usr/local/sbin/slow: "#!/bin/sh\nsleep 600" } } }
guests:
  120: { kind: lxc, name: wiki, on: pve2, inside: { update-command: { exit-code: 1 } } }
config:
  guests: { patch: { 120: { name: wiki, update: update, snapshot: false } } }
  alertmanager: http://192.0.2.9:9093
  hooks: { pool: { for: guests, after: /usr/local/sbin/slow } }
expect: { run: finished, takes: [{ from: 'undone: silence', to: 'succeeded', between: [10m, 11m] }] }
