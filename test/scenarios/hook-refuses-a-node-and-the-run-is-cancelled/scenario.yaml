intent: A failed "before" hook must pause the run with the node untouched, and every "after" hook must learn of the pause and the cancellation
world: three-nodes
due: [pve2]
nodes:
  pve1:
    files:
      /usr/local/sbin/drain: "#!/bin/sh\necho cannot evict pod db-0\nexit 1"
      /usr/local/sbin/note: '#!/bin/sh'
config:
  hooks:
    ping: { for: run, after: /usr/local/sbin/note }
    drain: { for: nodes, only: [pve2], before: /usr/local/sbin/drain, after: /usr/local/sbin/note }
do:
  - when: +10m after run paused
    person: abandons
expect:
  run: abandoned
  nodes: { pve2: { reboots: 0 } }
  guests: { each: { running: true, at-home: true } }
