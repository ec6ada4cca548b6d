intent: A node whose OSDs Ceph cannot spare must not be rebooted, nor its guests leave it for that
world: three-nodes
due: [pve2]
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
do:
  - when: start
    call: lies
    command: osd ok-to-stop
    says: '{"ok_to_stop":false,"osds":[2,3],"num_ok_pgs":0,"num_not_ok_pgs":128}'
    exit: 16
    times: 100000
expect:
  run: paused
  pause: protect.failed
  noout: false
  nodes: { pve2: { reboots: 0, packages-pending: 11 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
