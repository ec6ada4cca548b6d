intent: A node whose GlusterFS state cannot be read must not be rebooted
world: three-nodes
due: [pve2]
nodes: { pve2: { redundant-storage: [glusterfs] }, pve3: { redundant-storage: [glusterfs] } }
do:
  - when: start
    call: lies
    host: pve2
    command: volume info
    times: 100000
    exit: 1
    says: "Connection failed. Please check if gluster daemon is operational.\n"
expect:
  run: blocked
  nodes: { pve2: { reboots: 0, packages-pending: 11 } }
