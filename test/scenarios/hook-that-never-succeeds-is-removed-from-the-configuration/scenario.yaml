intent: A run that is paused by an "after" hook must finish once the hook is removed from the configuration
world: three-nodes
due: [pve2]
nodes:
  pve1:
    files:
      /usr/local/sbin/never: "#!/bin/sh\necho 2 replicas are rebuilding\nexit 75"
config:
  hooks:
    storage: { for: nodes, after: /usr/local/sbin/never, retry_minutes: 1 }
do:
  - when: +5m after run paused
    person: edits-config
    config: {}
  - when: +10m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1 } }
