intent: A cancellation must not send running guests to a node that has just failed the checks after its reboot
world: three-nodes
due: [pve2]
guests:
  121: { kind: lxc, name: app1, on: pve2, memory: 1GiB, ha: { state: started } }
do:
  - { when: pve2 is asked to reboot, node: pve2, returns-with-kernel-error: 'nvme nvme0: timeout, aborting' }
  - { when: +10m after run paused, person: abandons }
expect: { run: abandoned, guests: { each: { running: true }, 102: { at-home: false }, 121: { at-home: false, interruptions: 1 } } }
