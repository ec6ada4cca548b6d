intent: A run that was dead for an hour must look again before it does anything, and finish
world: three-nodes
due: [pve2]
nodes: { pve3: { installed: { pve-qemu-kvm: 10.1.2-4 } } }
do:
  - when: apt upgrade begins on pve2
    kill: agent
    restart-after: 1h
  - when: +30m after apt upgrade begins on pve2
    guest: 130
    appears-on: pve2
    memory: 1GiB
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
