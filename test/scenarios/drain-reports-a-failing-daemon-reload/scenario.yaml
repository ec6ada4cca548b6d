intent: A command that keeps failing at the end of a drain must be reported, and the node must not be called safe.
world: three-nodes
drain: pve2
guests: { 102: { ha: { state: started } } }
do:
  - { when: start, call: lies, host: pve2, command: systemctl daemon-reload, times: 999, says: '', complains: failed, exit: 1 }
expect: { run: paused, pause: host.silent }
