intent: Where one of two nodes loses power while the other reboots the run must wait for both and say why, and the guests must come back
world: two-nodes
quorum: { two-node: true }
due: [pve2]
own-node: pve2
config: { guests: { policy: { all: shutdown } } }
do:
  - when: pve2 goes down
    node: pve1
    does: down
  - when: +30m after run paused
    node: pve1
    does: switched-on
  - when: +40m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true } }
