intent: A restart that Ceph has refused must be reported instead of retried once reboot is set to never
world: three-nodes
due: []
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
ceph: { outdated: [mon.pve2] }
do:
  - { when: start, call: lies, command: mon ok-to-stop, says: '', exit: 16, times: 100000 }
  - { when: run paused, person: edits-config, config: { reboot: never } }
  - { when: +1m after run paused, person: resumes }
expect:
  run: finished
  nodes: { pve2: { outdated-ceph-daemons: 1 } }
