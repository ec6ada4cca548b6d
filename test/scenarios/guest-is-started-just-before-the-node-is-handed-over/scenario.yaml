intent: A guest that is started just before the last checks of a drain must be moved before the node is called safe
world: three-nodes
drain: pve2
guests:
  102: { ha: { state: started } }
  104: { kind: qemu, name: test, on: pve2, memory: 2GiB, status: stopped, on-boot: false }
do:
  - { when: pve/pve2/drain done, person: starts-guest, guest: 104 }
  - { when: +10m after run paused, person: resumes }
  - { when: +1h after run drained, person: undrains, node: pve2 }
expect:
  run: finished
  nodes: { each: { maintenance: false } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
