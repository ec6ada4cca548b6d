intent: A node that fails to answer once has not rebooted, so its upgrade must go ahead
world: three-nodes
due: [pve2]
guests: { 102: { ha: { state: started } } }
nodes:
  pve1:
    files:
      /usr/local/sbin/before: |
        #!/bin/sh
        test -e /root/asked || { touch /root/asked; exit 75; }
config:
  # The wait for this hook makes proxroll read the cluster again, for the other nodes' health.
  hooks: { slow: { for: nodes, before: /usr/local/sbin/before, retry_minutes: 5 } }
do:
  - when: +10s after pve/pve2/fetch done
    call: fails
    as: no-answer
    host: pve2
    command: boot_id
expect:
  run: finished
  nodes: { pve2: { packages-pending: 0, whole: true } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
