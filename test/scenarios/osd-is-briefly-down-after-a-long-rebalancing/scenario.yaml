intent: A problem that appears late in a long wait, when polls are minutes apart, must still get two minutes to clear
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0] }, pve2: { osds: [1] }, pve3: { osds: [2, 3] } }
ceph: { rebalancing-time: 100m }
do:
  - { when: +90m after pve/pve2/fetch done, ceph: crashes, daemon: osd.3 }
  - { when: +93m after pve/pve2/fetch done, ceph: is-repaired, daemon: osd.3 }
expect:
  run: finished
  noout: false
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
