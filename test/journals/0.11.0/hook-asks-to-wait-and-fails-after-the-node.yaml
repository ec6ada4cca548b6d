intent: A hook that exits with 75 must be run again, and a failed "after" hook must pause the run before the next node until it succeeds
world: three-nodes
due: [pve2, pve3]
nodes:
  pve1:
    files:
      /usr/local/sbin/ready: "#!/bin/sh\ntest -e /root/asked || { touch /root/asked; exit 75; }"
      /usr/local/sbin/healthy: "#!/bin/sh\ntest -e /root/failed || { touch /root/failed; exit 1; }"
config:
  hooks:
    storage: { for: nodes, before: /usr/local/sbin/ready, after: /usr/local/sbin/healthy }
do:
  - when: +10m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1 }, pve3: { reboots: 1 } }
