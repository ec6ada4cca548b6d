intent: A drain of the last node on 9.2 must say that its guests will not return, and the undrain must finish without them
world: three-nodes
drain: pve2
nodes:
  pve1: &new { installed: { pve-manager: 9.3.1 }, pending: [] }
  pve3: *new
guests:
  120: { kind: lxc, name: proxy, on: pve2, memory: 1GiB, ha: { state: started } }
do:
  - { when: +10m after run drained, person: undrains, node: pve2 }
expect:
  run: finished
  guests: { each: { running: true, interruptions: 0 }, 102: { at-home: false }, 120: { at-home: false, interruptions: 1 } }
