intent: The hook of a node that was patched must keep the outcome success after a cancellation
world: three-nodes
due: [ pve2, pve3 ]
nodes:
  pve1:
    files: { /usr/local/sbin/note: "#!/bin/sh\necho ok", /usr/local/sbin/ask: "#!/bin/sh\nexit 75" }
config:
  hooks:
    nodes:
      for: nodes
      before: /usr/local/sbin/note
      after: /usr/local/sbin/ask
      retry_minutes: 6
    run: { for: run, before: /usr/local/sbin/note, after: /usr/local/sbin/note }
do: [ { when: +5m after pve3 rejoins, person: stops } ]
expect:
  run: abandoned
  nodes: { pve3: { reboots: 1 } }
  guests: { each: { running: true, at-home: true } }
