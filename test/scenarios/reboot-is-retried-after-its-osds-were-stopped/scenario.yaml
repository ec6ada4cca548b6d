intent: A run that resumes after a refused reboot must wait for the recovery that its own stopped OSDs have caused
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { healing-time: 20m }
do:
  - when: start
    node: pve2
    does: blocks-its-reboot
  - when: +1m after run paused
    node: pve2
    does: lets-itself-reboot
  - when: +2m after run paused
    person: resumes
expect:
  run: finished
  noout: false
  nodes: { each: { stopped-ceph-daemons: 0 }, pve2: { reboots: 1 } }
