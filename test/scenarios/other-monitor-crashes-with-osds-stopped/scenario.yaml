intent: If another node's monitor crashes during the handover, the node must stay up, so that Ceph keeps its quorum
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
do:
  - when: osd.3 is stopped
    ceph: crashes
    daemon: mon.pve3
expect:
  run: paused
  pause: reboot.unsafe
  nodes: { pve2: { reboots: 0, stopped-ceph-daemons: 0 } }
