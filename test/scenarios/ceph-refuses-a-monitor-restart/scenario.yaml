intent: A monitor must not be restarted while Ceph says that it cannot spare it
world: three-nodes
due: []
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { outdated: [mon.pve2] }
do:
  - when: start
    call: lies
    command: mon ok-to-stop
    says: ''
    exit: 16
    times: 100000
expect:
  run: paused
  pause: reboot.unsafe
  nodes: { pve2: { outdated-ceph-daemons: 1 } }
