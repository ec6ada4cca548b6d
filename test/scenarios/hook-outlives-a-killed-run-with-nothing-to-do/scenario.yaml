intent: A hook that is running when proxroll is killed must be found again instead of repeated, and the run's "after" hook must come even if nothing is pending
world: three-nodes
due: []
nodes:
  pve1:
    files:
      /usr/local/sbin/wake: "#!/bin/sh\nsleep 300\necho awake"
      /usr/local/sbin/note: '#!/bin/sh'
config:
  hooks:
    wake: { for: run, before: /usr/local/sbin/wake, after: /usr/local/sbin/note }
do:
  - when: +2m after start
    kill: agent
    restart-after: 60s
expect:
  run: finished
