intent: A resumed run that cannot read Ceph must start the OSDs that it stopped before it pauses
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
do:
  - { when: osd.3 is stopped, kill: agent, restart-after: 60s }
  - { when: osd.3 is stopped, call: lies, command: node ls, says: '', exit: 1, times: 100000 }
expect:
  run: paused
  pause: host.silent
  nodes: { pve2: { reboots: 0, stopped-ceph-daemons: 0 } }
