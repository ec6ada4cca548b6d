intent: If the command that stops the OSDs fails, the node must still reboot, with a warning
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
do:
  - when: start
    call: lies
    command: systemctl stop --no-block ceph-osd
    says: ''
    exit: 1
expect:
  run: finished
  noout: false
  nodes: { each: { stopped-ceph-daemons: 0 }, pve2: { reboots: 1 } }
