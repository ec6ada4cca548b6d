intent: A cancelled run must name a container that its move has left stopped, although that was not meant to return
world: three-nodes
due: [pve2]
guests: { 102: { on: pve1 }, 105: { kind: lxc, name: mail, on: pve2 } }
config: { return_guests: false }
do:
  - { when: guest 105 starts moving, guest: 105, does: fails-to-start }
  - { when: guest 105 starts moving, node: pve3, does: power-cycles }
  - { when: +5s after guest 105 starts moving, person: stops }
expect:
  run: abandoned
  nodes: { pve2: { reboots: 0, packages-pending: 11 } }
  guests: { 105: { running: false } }
