intent: A run that is stopped during a "before" hook must leave it running, and a cancellation must wait for it before the "after" hook
world: three-nodes
due: [pve2]
trigger: timer
approved: stored
nodes:
  pve1:
    files:
      /usr/local/sbin/slow: "#!/bin/sh\nsleep 600"
      /usr/local/sbin/note: '#!/bin/sh'
config:
  timer: approved-plans
  hooks:
    slow: { for: run, before: /usr/local/sbin/slow, after: /usr/local/sbin/note }
do:
  - when: +5m after start
    person: terminates
  - when: +1m after run paused
    person: abandons
expect:
  run: abandoned
  nodes: { pve2: { reboots: 0 } }
