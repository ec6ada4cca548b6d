intent: An external Ceph for which the nodes have no administrator key must not stop a run
world: three-nodes
due: [pve2]
do:
  - when: start
    call: lies
    command: cat /etc/pve/ceph.conf
    times: 100000
    says: "[global]\nmon_host = 10.99.7.1\n"
  - when: start
    call: lies
    command: ceph -c /etc/pve/ceph.conf
    times: 100000
    says: ''
    exit: 13
expect:
  run: finished
  noout: false
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
