intent: A node that dies during another's upgrade must stop the reboot, but the timer must still bring the guests home and patch them
world: three-nodes
due: [pve2]
trigger: timer
nodes: { pve4: {} }
guests:
  120: { kind: lxc, name: wiki, on: pve2, inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }] } }
  121: { kind: lxc, name: shop, on: pve1, inside: { pending: [{ name: nano, from: '1', to: '2' }] } }
config:
  nodes: { pve4: { receive_guests: false } }
  guests: { policy: { 120: shutdown }, patch: { 120: { name: wiki, snapshot: false }, 121: { name: shop, snapshot: false } } }
do:
  - { when: start, node: pve4, does: never-returns }
  - { when: apt upgrade begins on pve2, node: pve4, does: power-cycles }
expect:
  run: finished
  nodes: { pve2: { reboots: 0, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
