intent: A pause between the request for HA maintenance and the drain must withdraw that request
world: three-nodes
due: [pve2]
nodes: { pve1: { files: { /usr/local/sbin/note: "#!/bin/sh\nexit 0\n" } } }
guests:
  120: { kind: lxc, name: wiki, on: pve2, memory: 1GiB }
  121: { kind: lxc, name: proxy, on: pve2, memory: 1GiB, ha: { state: started } }
config: { hooks: { note: { for: guests, before: /usr/local/sbin/note } } }
do:
  - { when: pve/pve2/maintenance-on done, person: pauses }
expect:
  run: paused
  guests: { each: { running: true, interruptions: 0, at-home: true } }
