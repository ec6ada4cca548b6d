intent: A resumed return must notice that the HA manager gave up on two guests during the pause, and start no further node
world: three-nodes
due: [pve2, pve1]
guests:
  121: { kind: lxc, name: app1, on: pve2, memory: 1GiB, ha: { state: started } }
  122: { kind: qemu, name: app2, on: pve2, memory: 1GiB, ha: { state: started } }
do:
  - { when: pve2 rejoins, guest: 121, fails-to-start-on: pve2 }
  - { when: pve2 rejoins, guest: 122, fails-to-start-on: pve2 }
  - { when: +5s after pve/pve2/maintenance-off done, person: pauses }
  - { when: +10m after run paused, person: resumes }
expect: { run: paused, pause: return.failed, nodes: { pve1: { reboots: 0 } }, guests: { each: { running: true } } }
