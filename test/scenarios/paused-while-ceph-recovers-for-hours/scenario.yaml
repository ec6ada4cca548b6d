intent: A pause must not have to wait for Ceph to finish a recovery of hours
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
do:
  - { when: pve2 goes down, ceph: rebalances, for: 5h }
  - { when: +7m after pve2 rejoins, person: pauses }
  - { when: +10m after pve2 rejoins, person: abandons }
expect:
  run: abandoned
  nodes: { pve2: { reboots: 1 } }
  guests: { each: { running: true, at-home: true } }
