intent: The guests of a drained node on 9.2 must go to another node on 9.2, because they could not return from 9.3
world: three-nodes
drain: pve2
nodes:
  pve1: { installed: { pve-manager: 9.3.1 }, pending: [], memory: 256GiB }
guests:
  104: { kind: qemu, name: shop, on: pve2, memory: 2GiB, ha: { state: started } }
do:
  - { when: +10m after run drained, person: undrains, node: pve2 }
expect:
  run: finished
  guests: { each: { running: true, interruptions: 0, at-home: true } }
