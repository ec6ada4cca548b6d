intent: A container that fails to start on release 9 must not be moved back to release 8, and the pause must name that option
world: three-nodes-pve8
due: []
drain: pve3
nodes: { pve1: { pve: 9, memory: 256GiB }, pve2: { pve: 9 } }
do:
  - when: start
    guest: 120
    fails-to-start-on: pve1
expect:
  run: paused
