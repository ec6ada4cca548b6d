intent: Cancelling while the drained node is off must undo what it can, and name the guests that could not return
world: three-nodes
drain: pve2
guests: { 104: { name: cache, on: pve2, memory: 2GiB, ha: { state: started } } }
do:
  - { when: +5m after run drained, node: pve2, does: down }
  - { when: +1h after run drained, person: abandons }
expect:
  run: abandoned
  guests: { each: { running: true, interruptions: 0 } }
