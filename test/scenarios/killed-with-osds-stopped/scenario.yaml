intent: A run killed after it stopped the OSDs must start them, wait for a slow recovery, and then reboot the node once
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { healing-time: 20m }
do:
  - when: osd.3 is stopped
    kill: agent
    restart-after: 60s
expect:
  run: finished
  noout: false
  nodes: { each: { stopped-ceph-daemons: 0 }, pve2: { reboots: 1 } }
