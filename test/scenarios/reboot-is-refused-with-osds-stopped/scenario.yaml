intent: OSDs that were stopped for a reboot that the node refuses must run again during the pause
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
do:
  - when: start
    node: pve2
    does: blocks-its-reboot
expect:
  run: paused
  pause: reboot.refused
  nodes: { each: { stopped-ceph-daemons: 0 }, pve2: { reboots: 0 } }
