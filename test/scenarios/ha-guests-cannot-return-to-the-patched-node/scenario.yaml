intent: HA guests that fail on their patched node must pause the run, and a container must not be restarted for a second attempt
world: three-nodes
due: [pve2, pve1]
guests:
  121: { kind: lxc, name: app1, on: pve2, memory: 1GiB, ha: { state: started } }
  122: { kind: qemu, name: app2, on: pve2, memory: 1GiB, ha: { state: started } }
do:
  - { when: pve2 rejoins, guest: 121, fails-to-start-on: pve2 }
  - { when: pve2 rejoins, guest: 122, fails-to-start-on: pve2 }
expect: { run: paused, nodes: { pve1: { reboots: 0 } }, guests: { each: { running: true }, 121: { interruptions: 2 } } }
