intent: If another host loses its OSDs while ours are being stopped, ours must start again and the node must stay up
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
do:
  - when: osd.3 is stopped
    node: pve3
    does: down
expect:
  run: paused
  pause: reboot.unsafe
  nodes: { pve2: { reboots: 0, stopped-ceph-daemons: 0 } }
